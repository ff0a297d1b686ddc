{{- /* A pod that runs one command on a controller's volume. on-volume.sh renders it; it is no part of a release. */}}
{{- with .Values.maintenance }}
{{- $controller := printf "%s-%d" (include "kraftd.name" $) (int .node) }}
apiVersion: v1
kind: Pod
metadata:
  generateName: {{ $controller }}-maintenance-
spec:
  restartPolicy: Never
  {{- include "kraftd.pod" $ | nindent 2 }}
    - {name: data, persistentVolumeClaim: {claimName: data-{{ $controller }}}}
    - {name: backups, persistentVolumeClaim: {claimName: {{ quote .claim }}}}
    {{- range $index, $claim := .otherClaims }}
    - {name: claim-{{ $index }}, persistentVolumeClaim: {claimName: {{ quote $claim }}, readOnly: true}}
    {{- end }}
  {{- with .machine }}
  # A volume is attached to one machine at a time.
  affinity:
    nodeAffinity:
      requiredDuringSchedulingIgnoredDuringExecution:
        nodeSelectorTerms: [{matchFields: [{key: metadata.name, operator: In, values: [{{ quote . }}]}]}]
  {{- end }}
  containers:
    - {{- include "kraftd.container" $ | nindent 6 }}
      args: {{ toJson .args | replace "$" "$$" }}
      env:
        - {name: KAFKA_NODE_ID, value: {{ int .node | quote }}}
        - {name: KAFKA_CONTROLLER_QUORUM_BOOTSTRAP_SERVERS, value: {{ include "kraftd.addresses" $ | quote }}}
        - name: KAFKA_ADVERTISED_LISTENERS
          value: {{ include "kraftd.eachListener" (list $ (print "%[1]s://" $controller "." (include "kraftd.domain" $) ":%[2]s")) }}
        {{- include "kraftd.env" $ | nindent 8 }}
      volumeMounts:
        - {name: data, mountPath: /var/lib/kraftd}
        - {name: backups, mountPath: /backups}
        {{- range $index, $claim := .otherClaims }}
        - {name: claim-{{ $index }}, mountPath: {{ print "/claims/" $claim | quote }}, readOnly: true}
        {{- end }}
        {{- include "kraftd.mounts" $ | nindent 8 }}
{{- end }}
