{{- range $set := .Values.sets }}
{{- /* The pod spec comes from the fleet file. The chart adds the release-specific parts. */}}
{{- $pod := required "these values are of an earlier release: run `meridian fleet render --format helm` again" $set.pod | deepCopy }}
{{- range $pod.containers }}
{{- $_ := set . "image" $.Values.image }}
{{- $_ := set . "resources" $.Values.resources }}
{{- if $set.keepsData }}
{{- $args := .args }}
{{- range $.Values.restore }}
{{- /* The kubelet substitutes variables after a single dollar sign. */}}
{{- $args = append $args (replace "$" "$$" (toString .)) }}
{{- end }}
{{- $_ := set . "args" $args }}
{{- end }}
{{- end }}
{{- with $.Values.serviceAccount }}
{{- $_ := set $pod "serviceAccountName" . }}
{{- end }}
{{- range $pod.volumes }}
{{- if .configMap }}
{{- $_ := set .configMap "name" (printf "%s-fleet" $.Release.Name) }}
{{- else if eq .name "meridian-certificates" }}
{{- $_ := set .secret "secretName" (required "certificates is empty, but the fleet file has certificates" $.Values.certificates) }}
{{- end }}
{{- end }}
---
apiVersion: v1
kind: Service
metadata:
  name: {{ quote $set.name }}
  labels: &labels
    app.kubernetes.io/name: meridian
    app.kubernetes.io/instance: {{ quote $.Release.Name }}
    app.kubernetes.io/component: {{ quote $set.name }}
spec:
  clusterIP: None
  # Members must discover each other before they are ready.
  publishNotReadyAddresses: true
  selector: *labels
  ports: {{- toYaml $set.ports | nindent 4 }}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ quote $set.name }}
spec:
  maxUnavailable: 1
  selector:
    matchLabels: &labels
      app.kubernetes.io/name: meridian
      app.kubernetes.io/instance: {{ quote $.Release.Name }}
      app.kubernetes.io/component: {{ quote $set.name }}
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ quote $set.name }}
spec:
  serviceName: {{ quote $set.name }}
  replicas: {{ $set.replicas }}
  # Nodes are numbered from 1.
  ordinals:
    start: 1
  podManagementPolicy: Parallel
  # The controller's own rollout ignores a voter with a lower number that is down, so
  # `meridian fleet upgrade` deletes the pods. The null lets a patch clear the earlier default.
  updateStrategy:
    type: OnDelete
    rollingUpdate: null
  selector:
    matchLabels: &labels
      app.kubernetes.io/name: meridian
      app.kubernetes.io/instance: {{ quote $.Release.Name }}
      app.kubernetes.io/component: {{ quote $set.name }}
  template:
    metadata:
      labels: *labels
      annotations:
        checksum/fleet: {{ sha256sum $.Values.fleet | quote }}
    spec: {{- toYaml $pod | nindent 6 }}
  {{- if $set.keepsData }}
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests:
            storage: {{ $.Values.storage }}
  {{- end }}
{{- end }}
