/**
 * The release of etcd that the door answers like, and is compared with. Clients choose features by
 * it: kube-apiserver sends no progress requests to one before 3.5.13, and kubeadm refuses old ones.
 */
export const serverVersion = "3.6.17";

/** What etcd reports of its cluster and its storage: the release without its patch. */
export const clusterVersion = "3.6.0";
