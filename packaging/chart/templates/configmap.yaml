apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ include "kraftd.name" . }}
  labels: {{- include "kraftd.selector" . | nindent 4 }}
data:
  {{- include "kraftd.settings" . | nindent 2 }}
  # Running controllers do not need these, so changing them restarts no pod.
  KAFKA_CONTROLLER_QUORUM_BOOTSTRAP_SERVERS: {{ include "kraftd.addresses" . | quote }}
  KAFKA_QUORATE_FORMAT: {{ if ternary .Values.newCluster .Release.IsInstall (kindIs "bool" .Values.newCluster) }}bootstrap{{ else }}auto{{ end }}
  KAFKA_QUORATE_FORMAT_RELEASE_VERSION: {{ quote .Values.releaseVersion }}
