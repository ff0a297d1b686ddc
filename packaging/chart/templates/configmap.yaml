{{- $name := include "kraftd.name" . }}
{{- $mayCreate := eq (include "kraftd.mayCreate" .) "true" }}
# Pods of every revision read this whenever their container starts, and a change restarts none. So it has only what a
# voter can run without. All other settings are in the pod template.
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ $name }}-quorum
  labels: {{- include "kraftd.selector" . | nindent 4 }}
  annotations:
    helm.sh/resource-policy: keep # for the remaining pods, during a rollback to a chart without it
data:
  KAFKA_CONTROLLER_QUORUM_BOOTSTRAP_SERVERS: {{ include "kraftd.addresses" . | quote }}
  KAFKA_QUORATE_FORMAT: {{ ternary "bootstrap" "auto" $mayCreate }}
---
# Overrides the format above. It is a hook, so that a rollback to the first revision does not allow a new quorum again.
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ $name }}-format
  labels: {{- include "kraftd.selector" . | nindent 4 }}
  annotations:
    helm.sh/hook: pre-install,pre-upgrade
data: {{ ternary dict (dict "KAFKA_QUORATE_FORMAT" "auto") $mayCreate | toJson }}
