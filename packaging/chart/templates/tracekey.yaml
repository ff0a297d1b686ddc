{{- with include "kraftd.ownTraceSecret" . }}
{{- $key := include "kraftd.traceKey" $ }}
# The key of the recordings' digests. An upgrade keeps it, so that old and new pods can be compared.
apiVersion: v1
kind: Secret
metadata:
  name: {{ . }}
  labels: {{- include "kraftd.selector" $ | nindent 4 }}
data:
  {{ quote $key }}: {{ lookup "v1" "Secret" $.Release.Namespace . | dig "data" $key (randAlphaNum 48 | b64enc) | quote }}
{{- end }}
