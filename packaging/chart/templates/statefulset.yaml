apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ include "kraftd.name" . }}
  labels: {{- include "kraftd.selector" . | nindent 4 }}
spec:
  serviceName: {{ include "kraftd.name" . }}
  replicas: {{ .Values.replicas }}
  ordinals: {start: {{ int .Values.firstNodeId }}}
  # No controller is ready before a majority runs.
  podManagementPolicy: Parallel
  minReadySeconds: 10
  selector:
    matchLabels: {{- include "kraftd.selector" . | nindent 6 }}
  template:
    metadata:
      labels: {{- include "kraftd.selector" . | nindent 8 }}
      annotations:
        checksum/settings: {{ include "kraftd.settings" . | sha256sum }}
        prometheus.io/scrape: "true"
        prometheus.io/port: {{ quote .Values.ports.metrics }}
        {{- with .Values.podAnnotations }}{{ toYaml . | nindent 8 }}{{ end }}
    spec:
      {{- include "kraftd.pod" . | nindent 6 }}
      affinity:
        podAntiAffinity:
          {{- $term := dict "topologyKey" "kubernetes.io/hostname" "labelSelector" (dict "matchLabels" (include "kraftd.selector" . | fromYaml)) }}
          {{- if eq .Values.antiAffinity "required" }}
          requiredDuringSchedulingIgnoredDuringExecution: [{{ toJson $term }}]
          {{- else }}
          preferredDuringSchedulingIgnoredDuringExecution: [{weight: 100, podAffinityTerm: {{ toJson $term }}}]
          {{- end }}
      containers:
        - {{- include "kraftd.container" . | nindent 10 }}
          args: [start]
          env:
            - name: KAFKA_NODE_ID
              valueFrom: {fieldRef: {fieldPath: "metadata.labels['apps.kubernetes.io/pod-index']"}}
            - name: POD_NAME
              valueFrom: {fieldRef: {fieldPath: metadata.name}}
            - name: KAFKA_ADVERTISED_LISTENERS
              value: CONTROLLER://$(POD_NAME).{{ include "kraftd.domain" . }}:{{ .Values.ports.controller }}
            {{- include "kraftd.env" . | nindent 12 }}
          ports:
            - {name: controller, containerPort: {{ .Values.ports.controller }}}
            - {name: metrics, containerPort: {{ .Values.ports.metrics }}}
          volumeMounts:
            - {name: data, mountPath: /var/lib/kraftd}
            {{- include "kraftd.mounts" . | nindent 12 }}
          # An empty controller waits for the others before it serves HTTP.
          startupProbe: {httpGet: {path: /healthz, port: metrics}, periodSeconds: 2, failureThreshold: 300}
          livenessProbe: {httpGet: {path: /healthz, port: metrics}, periodSeconds: 10, timeoutSeconds: 5}
          readinessProbe: {httpGet: {path: /readyz, port: metrics}, periodSeconds: 2, timeoutSeconds: 2}
  volumeClaimTemplates:
    - metadata: {name: data}
      spec:
        accessModes: [ReadWriteOnce]
        {{- with .Values.storage.className }}
        storageClassName: {{ quote . }}
        {{- end }}
        resources: {requests: {storage: {{ quote .Values.storage.size }}}}
