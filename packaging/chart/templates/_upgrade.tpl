{{/*
Refuses an upgrade whose rollout would leave no majority. The argument has the chart and the checksum of its rollout.
Nothing is checked if the pods are replaced by hand, or if none is ready: there is then no quorum to lose.
*/}}
{{- define "kraftd.checkUpgrade" }}
{{- $rollout := .rollout }}
{{- with .chart }}
{{- $name := include "kraftd.name" . }}
{{- $live := lookup "apps/v1" "StatefulSet" .Release.Namespace $name }}
{{- range dig "spec" "template" "spec" "containers" list $live }}
{{- range .envFrom }}
{{- if eq (dig "configMapRef" "name" "" .) $name }}
{{- fail (printf "the pods read the ConfigMap %s of a chart before 0.5, which this upgrade would delete under them: upgrade to the chart of 0.11 first" $name) }}
{{- end }}
{{- end }}
{{- end }}
{{- $defaulted := dig "spec" "updateStrategy" "rollingUpdate" nil $live }}
{{- if and $defaulted (eq (toString .Values.updateStrategy) "OnDelete") (semverCompare ">=4.0.0-0" .Capabilities.HelmVersion.Version) }}
{{- fail (printf "Kubernetes has added a field that excludes OnDelete, and Helm 4 cannot remove it. This command does, and restarts no pod: kubectl patch statefulset %s -n %s -p '{\"spec\":{\"updateStrategy\":{\"rollingUpdate\":null}}}'" $name .Release.Namespace) }}
{{- end }}
{{- if and $live (ne (toString .Values.updateStrategy) "OnDelete") (ne (dig "metadata" "annotations" "checksum/rollout" "" $live) $rollout) }}
{{- /* The rollout goes from the highest id down. It waits for the pods above the one that it restarts, but not for those below. */}}
{{- $ready := false }}
{{- $down := list }}
{{- range splitList "," (include "kraftd.ids" .) | reverse }}
{{- $pod := lookup "v1" "Pod" $.chart.Release.Namespace (printf "%s-%s" $name .) }}
{{- $up := false }}
{{- range dig "status" "conditions" list $pod }}
{{- $up = or $up (and (eq .type "Ready") (eq .status "True") (not (dig "metadata" "deletionTimestamp" "" $pod))) }}
{{- end }}
{{- if $up }}{{ $ready = true }}{{ else if $ready }}{{ $down = append $down (printf "%s-%s" $name .) }}{{ end }}
{{- end }}
{{- if and $down (ge (len $down) (div (sub .Values.replicas 1) 2)) }}
{{- fail (printf "%s is not ready, so restarting another controller would leave no majority. Repair it first. If that needs new values, upgrade with updateStrategy=OnDelete and delete only that pod" (join ", " $down)) }}
{{- end }}
{{- if and $ready (gt (int $live.spec.replicas) 1) }}
{{- include "kraftd.checkListeners" (dict "chart" . "live" $live) }}
{{- end }}
{{- end }}
{{- end }}
{{- end }}

{{/* During a rollout, old and new pods must each serve the listener that the others connect to. */}}
{{- define "kraftd.checkListeners" }}
{{- $before := dict }}
{{- range (first .live.spec.template.spec.containers).env }}{{ $_ := set $before .name (toString .value) }}{{ end }}
{{- $old := include "kraftd.served" $before | splitList "," }}
{{- $new := include "kraftd.served" (include "kraftd.settings" .chart | fromYaml) | splitList "," }}
{{- if and (hasKey $before "KAFKA_LISTENERS") (ne (toJson $old) (toJson $new)) }}
{{- if not (and (has (first $old) $new) (has (first $new) $old)) }}
{{- fail (printf "the controllers cannot change from listener %s to %s in one step, since old and new pods could not connect. Add a second listener, then put it first, then remove the old one (docs/containers.md)" (first $old) (first $new)) }}
{{- end }}
{{- if ne (int .live.spec.replicas) (int .chart.Values.replicas) }}
{{- fail "change the listeners and the replicas in separate upgrades" }}
{{- end }}
{{- $done := and (eq (int .live.status.updatedReplicas) (int .live.spec.replicas)) (eq (int .live.status.readyReplicas) (int .live.spec.replicas)) }}
{{- if not $done }}
{{- fail "the listeners cannot change before the previous rollout has finished: wait for kubectl rollout status, or undo it with helm rollback" }}
{{- end }}
{{- end }}
{{- end }}

{{/* The listeners in a map of variables, each as NAME://:PORT (PROTOCOL), in the order of their names. */}}
{{- define "kraftd.served" }}
{{- $all := list }}
{{- range $name := get . "KAFKA_CONTROLLER_LISTENER_NAMES" | splitList "," }}
{{- $address := regexFind (printf "\\b%s://[^,]*" $name) (get $ "KAFKA_LISTENERS") }}
{{- $protocol := regexFind (printf "\\b%s:[^,]*" $name) (get $ "KAFKA_LISTENER_SECURITY_PROTOCOL_MAP") | trimPrefix (print $name ":") }}
{{- $all = append $all (printf "%s (%s)" $address $protocol) }}
{{- end }}
{{- join "," $all }}
{{- end }}
