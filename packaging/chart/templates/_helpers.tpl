{{- define "kraftd.name" -}}
{{ ternary .Release.Name (printf "%s-kraftd" .Release.Name) (contains "kraftd" .Release.Name) | trunc 50 | trimSuffix "-" }}
{{- end }}

{{- define "kraftd.selector" -}}
app.kubernetes.io/name: kraftd
app.kubernetes.io/instance: {{ .Release.Name | quote }}
{{- end }}

{{- define "kraftd.domain" -}}
{{ include "kraftd.name" . }}.{{ .Release.Namespace }}.svc.{{ .Values.clusterDomain }}
{{- end }}

{{/* The node ids, separated by commas. */}}
{{- define "kraftd.ids" -}}
{{ untilStep (int .Values.firstNodeId) (int (add .Values.firstNodeId .Values.replicas)) 1 | join "," }}
{{- end }}

{{/* The addresses of all controllers. */}}
{{- define "kraftd.addresses" -}}
{{- range $i, $id := splitList "," (include "kraftd.ids" .) -}}
{{ if $i }},{{ end }}{{ include "kraftd.name" $ }}-{{ $id }}.{{ include "kraftd.domain" $ }}:{{ include "kraftd.port" $ }}
{{- end }}
{{- end }}

{{/* The listeners with their defaults, as a JSON list. The controllers use the first with each other. */}}
{{- define "kraftd.listeners" -}}
{{- $protocol := print (ternary "SASL_" "" (not (empty .Values.sasl.secretName))) (ternary "SSL" "PLAINTEXT" (not (empty .Values.tls.secretName))) }}
{{- $all := list }}
{{- range .Values.listeners | default (list (dict "name" "CONTROLLER" "port" .Values.ports.controller)) }}
{{- $all = append $all (dict "name" .name "port" (toString (int .port)) "protocol" (.protocol | default $protocol)) }}
{{- end }}
{{- toJson $all }}
{{- end }}

{{/* All listeners, separated by commas. The argument is a list: the chart, and a format for name, port and protocol. */}}
{{- define "kraftd.eachListener" -}}
{{- range $i, $l := include "kraftd.listeners" (first .) | fromJsonArray -}}
{{ if $i }},{{ end }}{{ printf (last $) $l.name $l.port $l.protocol }}
{{- end }}
{{- end }}

{{/* The port of the first listener. */}}
{{- define "kraftd.port" -}}
{{ (include "kraftd.listeners" . | fromJsonArray | first).port }}
{{- end }}

{{/* Refuses a listener that gives strangers the metadata, unless the user has asked for that. */}}
{{- define "kraftd.checkAccess" -}}
{{- $hasSuperUsers := get .Values.config "super.users" }}
{{- range .Values.env }}{{ $hasSuperUsers = or $hasSuperUsers (eq .name "KAFKA_SUPER_USERS") }}{{ end }}
{{- $listeners := include "kraftd.listeners" . | fromJsonArray }}
{{- $hasPlain := false }}
{{- $hasSASL := false }}
{{- range $listeners }}
{{- $hasPlain = or $hasPlain (eq .protocol "PLAINTEXT") }}
{{- $hasSASL = or $hasSASL (hasPrefix "SASL" .protocol) }}
{{- $admitsAnonymous := or (eq .protocol "PLAINTEXT") (and (eq .protocol "SSL") (ne $.Values.tls.clientAuth "required")) }}
{{- if and $admitsAnonymous (not $.Values.open) }}
{{- fail (printf "listener %s would let any pod read and change the metadata: set tls.secretName with tls.clientAuth=required, or sasl.secretName, or open=true to allow that" .name) }}
{{- end }}
{{- $trustsAnonymous := or (not $hasSuperUsers) (contains "User:ANONYMOUS" (toString $hasSuperUsers)) }}
{{- if and (eq .protocol "SSL") (eq $.Values.tls.clientAuth "requested") $trustsAnonymous }}
{{- fail (printf "listener %s would look secured, but admit clients without a certificate: set tls.clientAuth to required or none" .name) }}
{{- end }}
{{- end }}
{{- if and $hasSASL (not $hasPlain) (not $hasSuperUsers) (contains "SCRAM" (join "," .Values.sasl.mechanisms)) }}
{{- fail "every SCRAM user of the cluster could read and change the metadata: set super.users, authorizer.class.name and allow.everyone.if.no.acl.found in config (docs/security.md#sasl)" }}
{{- end }}
{{- end }}

{{/* The variables that are part of each pod, as a map. */}}
{{- define "kraftd.settings" -}}
{{- $keys := dict
  "process.roles" "controller"
  "controller.listener.names" (include "kraftd.eachListener" (list . "%[1]s"))
  "listeners" (include "kraftd.eachListener" (list . "%[1]s://:%[2]s"))
  "listener.security.protocol.map" (include "kraftd.eachListener" (list . "%[1]s:%[3]s"))
  "log.dirs" "/var/lib/kraftd/data"
  "controller.quorum.auto.join.enable" true
  "quorate.auto.join.once" true
  "quorate.format.release.version" .Values.releaseVersion
  "quorate.metrics.listener" (printf ":%d" (int .Values.ports.metrics)) }}
{{- if .Values.tls.secretName }}
{{- $_ := set $keys "ssl.keystore.location" (print "/etc/kraftd/tls/" .Values.tls.keystore) }}
{{- $_ := set $keys "ssl.truststore.location" (print "/etc/kraftd/tls/" .Values.tls.truststore) }}
{{- range include "kraftd.listeners" . | fromJsonArray }}
{{- if hasSuffix "SSL" .protocol }}
{{- $_ := set $keys (printf "listener.name.%s.ssl.client.auth" (lower .name)) $.Values.tls.clientAuth }}
{{- end }}
{{- end }}
{{- end }}
{{- if .Values.sasl.secretName }}
{{- $_ := set $keys "quorate.jaas.file" (print "/etc/kraftd/sasl/" .Values.sasl.key) }}
{{- $_ := set $keys "sasl.enabled.mechanisms" (join "," .Values.sasl.mechanisms) }}
{{- $_ := set $keys "sasl.mechanism.controller.protocol" "PLAIN" }}
{{- end }}
{{- if include "kraftd.traceSecret" . }}
{{- $_ := set $keys "quorate.trace.key.file" (print "/etc/kraftd/trace/" (include "kraftd.traceKey" .)) }}
{{- end }}
{{- range $key, $value := .Values.config }}
{{- if has $key (list "node.id" "log.dirs" "metadata.log.dir" "controller.quorum.voters" "controller.quorum.bootstrap.servers" "advertised.listeners" "quorate.format") }}
{{- fail (printf "config.%s is set by the chart: remove it" $key) }}
{{- end }}
{{- $_ := set $keys $key $value }}
{{- end -}}
CLUSTER_ID: {{ required "clusterId is required: `kraftd random-uuid` prints one" .Values.clusterId | quote }}
{{- range $key, $value := $keys }}
{{- /* toJson prints large numbers without an exponent. */}}
{{- $text := ternary (toString $value) (toJson $value) (kindIs "string" $value) }}
KAFKA_{{ $key | replace "_" "__" | replace "-" "___" | replace "." "_" | upper }}: {{ $text | replace "\\" "\\\\" | replace "\n" "\\n" | quote }}
{{- end }}
{{- end }}

{{/* Shared by all pods: the pod, which ends with its volumes, the container, its variables and its mounts. */}}
{{- define "kraftd.pod" -}}
automountServiceAccountToken: false
enableServiceLinks: false # a service named kafka would add KAFKA_ variables
securityContext: {{ toJson .Values.podSecurityContext }}
imagePullSecrets: {{ toJson .Values.imagePullSecrets }}
nodeSelector: {{ toJson .Values.nodeSelector }}
tolerations: {{ toJson .Values.tolerations }}
volumes:
{{- range $name := list "tls" "sasl" "trace" }}
{{- with (get $.Values $name | default dict).secretName }}
  - {name: {{ $name }}, secret: {secretName: {{ quote . }}}}
{{- end }}
{{- end }}
{{- with include "kraftd.ownTraceSecret" . }}{{/* optional, since a hook may run before it exists */}}
  - {name: trace, secret: {secretName: {{ quote . }}, optional: true}}
{{- end }}
{{- end }}

{{- define "kraftd.container" -}}
name: kraftd
image: {{ printf "%s:%v" .Values.image.repository .Values.image.tag | quote }}
imagePullPolicy: {{ .Values.image.pullPolicy }}
resources: {{ toJson .Values.resources }}
securityContext:
  allowPrivilegeEscalation: false
  readOnlyRootFilesystem: true
  capabilities: {drop: [ALL]}
{{- end }}

{{/* A name must not occur twice, so the variables from secrets and from .Values.env replace settings. */}}
{{- define "kraftd.env" -}}
{{- $settings := include "kraftd.settings" . | fromYaml }}
{{- $stores := ternary (list "KEYSTORE" "TRUSTSTORE") list (not (empty (and .Values.tls.secretName .Values.tls.passwordKey))) }}
{{- range $stores }}{{ $_ := unset $settings (printf "KAFKA_SSL_%s_PASSWORD" .) }}{{ end }}
{{- range .Values.env }}{{ $_ := unset $settings .name }}{{ end }}
{{- range $name, $value := $settings }}
{{- /* Kubernetes expands $(NAME), and reduces $$ to $. */}}
- {name: {{ quote $name }}, value: {{ replace "$" "$$" $value | quote }}}
{{- end }}
{{- range $stores }}
- name: KAFKA_SSL_{{ . }}_PASSWORD
  valueFrom: {secretKeyRef: {name: {{ quote $.Values.tls.secretName }}, key: {{ quote $.Values.tls.passwordKey }}}}
{{- end }}
{{- range .Values.env }}
- {{ toJson . }}
{{- end }}
{{- end }}

{{- define "kraftd.mounts" -}}
{{- range $name := list "tls" "sasl" "trace" }}
{{- if or (get $.Values $name | default dict).secretName (and (eq $name "trace") (include "kraftd.ownTraceSecret" $)) }}
- {name: {{ $name }}, mountPath: /etc/kraftd/{{ $name }}, readOnly: true}
{{- end }}
{{- end }}
{{- end }}

{{/* The secret that the chart creates if the controllers record, and were given no key. --reuse-values of an older release has no trace. */}}
{{- define "kraftd.ownTraceSecret" -}}
{{- $set := dict }}
{{- range $key, $value := .Values.config }}{{ $_ := set $set (print "KAFKA_" ($key | replace "." "_" | upper)) $value }}{{ end }}
{{- range .Values.env }}{{ $_ := set $set .name (or .value .valueFrom) }}{{ end }}
{{- if and (or $set.KAFKA_QUORATE_TRACE_DIR $set.KAFKA_QUORATE_TRACE_FILE) (not $set.KAFKA_QUORATE_TRACE_KEY_FILE) (not (.Values.trace | default dict).secretName) }}
{{- include "kraftd.name" . }}-trace
{{- end }}
{{- end }}

{{- define "kraftd.traceSecret" -}}
{{ (.Values.trace | default dict).secretName | default (include "kraftd.ownTraceSecret" .) }}
{{- end }}

{{- define "kraftd.traceKey" -}}
{{ (.Values.trace | default dict).key | default "trace.key" }}
{{- end }}

{{/* "true" if empty controllers may create a quorum. */}}
{{- define "kraftd.mayCreate" -}}
{{ ternary .Values.newCluster .Release.IsInstall (kindIs "bool" .Values.newCluster) }}
{{- end }}
