{{- /* Removes voters before their pods are deleted. If it fails, the upgrade changes nothing. */}}
{{- $live := lookup "apps/v1" "StatefulSet" .Release.Namespace (include "kraftd.name" .) }}
{{- if and $live (ne (int (dig "spec" "ordinals" "start" 0 $live)) (int .Values.firstNodeId)) }}
{{- fail "firstNodeId cannot change: the volumes belong to the old ids" }}
{{- end }}
{{- if and .Release.IsUpgrade (or (not $live) (gt (int $live.spec.replicas) (int .Values.replicas))) }}
apiVersion: batch/v1
kind: Job
metadata:
  name: {{ include "kraftd.name" . }}-scale-down
  annotations:
    helm.sh/hook: pre-upgrade
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
spec:
  backoffLimit: 2
  template:
    spec:
      restartPolicy: Never
      {{- include "kraftd.pod" . | nindent 6 }}
      containers:
        - {{- include "kraftd.container" . | nindent 10 }}
          args:
            - quorum
            - keep-controllers
            - --controller-ids={{ include "kraftd.ids" . }}
            - --bootstrap-controller={{ include "kraftd.addresses" . }}
            - --timeout=1m
          env: {{- include "kraftd.env" . | nindent 12 }}
          volumeMounts: {{- include "kraftd.mounts" . | nindent 12 }}
{{- end }}
