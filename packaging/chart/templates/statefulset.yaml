{{/* The pod template of the controllers. */}}
{{- define "kraftd.podTemplate" -}}
{{- include "kraftd.checkAccess" . -}}
metadata:
  labels: {{- include "kraftd.selector" . | nindent 4 }}
  annotations:
    prometheus.io/scrape: "true"
    prometheus.io/port: {{ quote .Values.ports.metrics }}
    {{- with .Values.podAnnotations }}{{ toYaml . | nindent 4 }}{{ end }}
spec:
  {{- include "kraftd.pod" . | nindent 2 }}
  affinity:
    podAntiAffinity:
      {{- $term := dict "topologyKey" "kubernetes.io/hostname" "labelSelector" (dict "matchLabels" (include "kraftd.selector" . | fromYaml)) }}
      {{- if eq .Values.antiAffinity "required" }}
      requiredDuringSchedulingIgnoredDuringExecution: [{{ toJson $term }}]
      {{- else }}
      preferredDuringSchedulingIgnoredDuringExecution: [{weight: 100, podAffinityTerm: {{ toJson $term }}}]
      {{- end }}
  containers:
    - {{- include "kraftd.container" . | nindent 6 }}
      args: [start]
      envFrom:
        - configMapRef: {name: {{ include "kraftd.name" . }}-quorum}
        - configMapRef: {name: {{ include "kraftd.name" . }}-format, optional: true}
      env:
        - name: KAFKA_NODE_ID
          valueFrom: {fieldRef: {fieldPath: "metadata.labels['apps.kubernetes.io/pod-index']"}}
        - name: POD_NAME
          valueFrom: {fieldRef: {fieldPath: metadata.name}}
        - name: KAFKA_ADVERTISED_LISTENERS
          value: {{ include "kraftd.eachListener" (list . (print "%[1]s://$(POD_NAME)." (include "kraftd.domain" .) ":%[2]s")) }}
        {{- include "kraftd.env" . | nindent 8 }}
      ports:
        - {name: controller, containerPort: {{ include "kraftd.port" . }}}
        - {name: metrics, containerPort: {{ .Values.ports.metrics }}}
      volumeMounts:
        - {name: data, mountPath: /var/lib/kraftd}
        {{- include "kraftd.mounts" . | nindent 8 }}
      # A controller checks its log before it serves HTTP.
      startupProbe: {httpGet: {path: /healthz, port: metrics}, periodSeconds: 2, failureThreshold: 300}
      livenessProbe: {httpGet: {path: /healthz, port: metrics}, periodSeconds: 10, timeoutSeconds: 5}
      # Ready means that the controller votes and has caught up, so that another one may stop. The pod cannot
      # check that the others resolve its name to its new address, since its own name is in its /etc/hosts.
      # It must stay Ready while the quorum has no leader: Kubernetes evicts a pod that has just become unready, even
      # if the disruption budget still counts on that pod.
      readinessProbe: {httpGet: {path: "/readyz/voter?leaderless=ok", port: metrics}, initialDelaySeconds: {{ add (dig "dnsCacheSeconds" 30 .Values.AsMap) 5 }}, periodSeconds: 2, timeoutSeconds: 3, failureThreshold: 5}
{{- end }}
{{- $rollout := print (.Values.updateStrategy | default "RollingUpdate") (include "kraftd.podTemplate" .) | sha256sum }}
{{- include "kraftd.checkUpgrade" (dict "chart" . "rollout" $rollout) }}
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ include "kraftd.name" . }}
  labels: {{- include "kraftd.selector" . | nindent 4 }}
  annotations:
    checksum/rollout: {{ $rollout }}
spec:
  serviceName: {{ include "kraftd.name" . }}
  replicas: {{ .Values.replicas }}
  ordinals: {start: {{ int .Values.firstNodeId }}}
  # No controller is ready before a majority runs.
  podManagementPolicy: Parallel
  {{- if eq (toString .Values.updateStrategy) "OnDelete" }}
  # Kubernetes has filled in rollingUpdate if an earlier chart named no strategy, and refuses it beside OnDelete.
  updateStrategy: {type: OnDelete, rollingUpdate: null}
  {{- else }}
  updateStrategy: {type: RollingUpdate}
  {{- end }}
  minReadySeconds: 10
  selector:
    matchLabels: {{- include "kraftd.selector" . | nindent 6 }}
  template: {{- include "kraftd.podTemplate" . | nindent 4 }}
  volumeClaimTemplates:
    - metadata: {name: data}
      spec:
        accessModes: [ReadWriteOnce]
        {{- with .Values.storage.className }}
        storageClassName: {{ quote . }}
        {{- end }}
        resources: {requests: {storage: {{ quote .Values.storage.size }}}}
