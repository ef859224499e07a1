{{- $backup := .Values.backup | default dict }}
{{- if $backup.to }}
{{- /* The pod spec comes from the fleet file. The chart adds what its values decide. */}}
{{- $pod := required "backup.to is set, but the fleet file has no `backup`: add it there, and run `meridian fleet render --format helm` again" $backup.pod | deepCopy }}
{{- $container := first $pod.containers }}
{{- $_ := set $container "image" .Values.image }}
{{- $_ := set $container "resources" $backup.resources }}
{{- with $backup.serviceAccount }}
{{- $_ := set $pod "serviceAccountName" . }}
{{- end }}
{{- range $pod.volumes }}
{{- if eq .name "meridian-certificates" }}
{{- $_ := set .secret "secretName" (required "certificates is empty, but the fleet file has certificates" $.Values.certificates) }}
{{- end }}
{{- end }}
{{- if not (regexMatch "^(/[^/]+/|s3://).*\\{region\\}" $backup.to) }}
{{- fail "backup.to must be a directory such as /mnt/backups/{region}, or s3://BUCKET/{region}" }}
{{- end }}
{{- range $name := list "keep" "reportEvery" }}
{{- with get $backup $name }}
{{- if not (regexMatch "^[0-9].*[a-z]$" (toString .)) }}
{{- fail (printf "backup.%s must be a duration with its unit, such as 7d or 5m" $name) }}
{{- end }}
{{- end }}
{{- end }}
{{- /* Helm reads an unquoted off as false. */}}
{{- $isPlain := has (toString $backup.key) (list "off" "false") }}
{{- $key := ternary "" $backup.key $isPlain }}
{{- with $key }}
{{- $mounted := list }}
{{- range $container.volumeMounts }}
{{- $mounted = append $mounted .mountPath }}
{{- end }}
{{- if not (has (dir (clean .)) $mounted) }}
{{- fail "no Secret is mounted for backup.key: set it in the fleet file, and run `meridian fleet render --format helm` again" }}
{{- end }}
{{- end }}
{{- range $flag := list (list "--to" $backup.to) (list "--key" $key) (list "--keep" $backup.keep) (list "--report-every" $backup.reportEvery) }}
{{- with last $flag }}
{{- /* The kubelet substitutes variables after a single dollar sign. */}}
{{- $_ := set $container "args" (concat $container.args (list (first $flag) (replace "$" "$$" .))) }}
{{- end }}
{{- end }}
{{- if $isPlain }}
{{- $_ := set $container "args" (append $container.args "--unencrypted") }}
{{- end }}
{{- if hasPrefix "/" $backup.to }}
{{- $mount := dict "name" "backups" "mountPath" (dir (regexReplaceAll "\\{region\\}.*$" $backup.to "x")) }}
{{- $claim := dict "claimName" (required "backup.claim is empty, but backup.to is a directory" $backup.claim) }}
{{- $_ := set $container "volumeMounts" (append $container.volumeMounts $mount) }}
{{- $_ := set $pod "volumes" (append $pod.volumes (dict "name" "backups" "persistentVolumeClaim" $claim)) }}
{{- end }}
{{- with $backup.contexts }}
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ quote $backup.name }}
data:
  contexts.json: {{ toJson . }}
{{- end }}
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: {{ quote $backup.name }}
spec:
  replicas: 1
  # A second pod could not attach a volume that only one host may mount.
  strategy:
    type: Recreate
  selector:
    matchLabels: &labels
      app.kubernetes.io/name: meridian
      app.kubernetes.io/instance: {{ quote .Release.Name }}
      app.kubernetes.io/component: {{ quote $backup.name }}
  template:
    metadata:
      labels: *labels
      annotations:
        checksum/fleet: {{ sha256sum .Values.fleet | quote }}
    spec: {{- toYaml $pod | nindent 6 }}
{{- end }}
