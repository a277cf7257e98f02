{{- if .Values.tls.issuerRef }}
{{- if .Values.tls.existingSecret }}
{{- fail "set either tls.existingSecret or tls.issuerRef" }}
{{- end }}
apiVersion: cert-manager.io/v1
kind: Certificate
{{ include "keva.metadata" (list . "") }}
spec:
  secretName: {{ include "keva.tlsSecret" . }}
  commonName: {{ include "keva.name" . }}
  duration: 8760h
  privateKey: { algorithm: ECDSA, encoding: PKCS8, rotationPolicy: Always }
  usages: [digital signature, server auth, client auth]
  issuerRef:
    {{- toYaml .Values.tls.issuerRef | nindent 4 }}
  dnsNames:
    {{- include "keva.hosts" . | nindent 4 }}
{{- end }}
