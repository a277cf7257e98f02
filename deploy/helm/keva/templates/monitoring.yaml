{{- if .Values.serviceMonitor.enabled }}
{{- $name := include "keva.name" . }}
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
{{ include "keva.metadata" (list . "") }}
    {{- with .Values.serviceMonitor.labels }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
spec:
  jobLabel: app.kubernetes.io/name
  selector:
    matchLabels:
      {{- include "keva.nodeLabels" . | nindent 6 }}
  endpoints:
    - port: https
      scheme: https
      authorization:
        credentials: { name: {{ $name }}-tokens, key: metrics }
      tlsConfig:
        serverName: {{ include "keva.service" . }}
        ca:
          secret: { name: {{ include "keva.tlsSecret" . }}, key: ca.crt }
      relabelings:
        - { action: replace, sourceLabels: [__meta_kubernetes_pod_name], targetLabel: instance }
---
{{- /* Each alert looks only at this release. Otherwise a healthy cluster would hide one without a leader. */}}
{{- $own := printf `namespace="%s",service="%s-nodes"` .Release.Namespace $name }}
{{- $alerts := .Files.Get "alerts.yml" | fromYaml }}
{{- range $alerts.groups }}
{{- range .rules }}
{{- $braced := regexReplaceAll `\b(keva_\w+)([^\w{]|$)` .expr "${1}{}${2}" }}
{{- $_ := set . "expr" ($braced | replace "{" (printf "{%s," $own) | replace ",}" "}") }}
{{- $_ := merge .labels (dict "namespace" $.Release.Namespace "release" $.Release.Name) }}
{{- end }}
{{- end }}
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
{{ include "keva.metadata" (list . "") }}
    {{- with .Values.serviceMonitor.labels }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
spec:
  {{- toYaml $alerts | nindent 2 }}
{{- end }}
