apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ include "kraftd.name" . }}
  labels: {{- include "kraftd.selector" . | nindent 4 }}
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {{- include "kraftd.selector" . | nindent 6 }}
