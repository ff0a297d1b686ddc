apiVersion: v1
kind: Service
metadata:
  name: {{ include "kraftd.name" . }}
  labels: {{- include "kraftd.selector" . | nindent 4 }}
spec:
  clusterIP: None
  # Controllers must find each other before they are ready.
  publishNotReadyAddresses: true
  selector: {{- include "kraftd.selector" . | nindent 4 }}
  ports:
    - {name: controller, port: {{ include "kraftd.port" . }}}
    - {name: metrics, port: {{ .Values.ports.metrics }}}
