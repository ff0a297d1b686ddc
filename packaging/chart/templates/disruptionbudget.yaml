apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ include "kraftd.name" . }}
  labels: {{- include "kraftd.selector" . | nindent 4 }}
spec:
  # Fewer than three controllers have no majority without one of them.
  maxUnavailable: {{ ternary 1 0 (ge (int .Values.replicas) 3) }}
  selector:
    matchLabels: {{- include "kraftd.selector" . | nindent 6 }}
