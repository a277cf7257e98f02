{{- $name := include "keva.name" . }}
{{- $nodes := include "keva.nodes" . }}
apiVersion: apps/v1
kind: StatefulSet
{{ include "keva.metadata" (list . "") }}
spec:
  serviceName: {{ $name }}-nodes
  replicas: {{ int .Values.replicaCount }}
  # No pod becomes ready before the founders have met.
  podManagementPolicy: Parallel
  updateStrategy: { type: RollingUpdate }
  selector:
    matchLabels:
      {{- include "keva.nodeLabels" . | nindent 6 }}
  template:
    {{- include "keva.podMetadata" (list . "node") | nindent 4 }}
    spec:
      {{- include "keva.pod" . | nindent 6 }}
      automountServiceAccountToken: false
      terminationGracePeriodSeconds: {{ int .Values.terminationGracePeriodSeconds }}
      {{- if .Values.separateMachines }}
      affinity:
        podAntiAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            - topologyKey: kubernetes.io/hostname
              labelSelector:
                matchLabels:
                  {{- include "keva.nodeLabels" . | nindent 18 }}
      {{- end }}
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: topology.kubernetes.io/zone
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels:
              {{- include "keva.nodeLabels" . | nindent 14 }}
      containers:
        - name: keva
          {{- include "keva.container" . | nindent 10 }}
          args:
            - start
            - --node-identity=$(POD_NAME)
            - --working-directory=$(KEVA_WORKING_DIRECTORY)
            # The pod's own hosts file has the long name, so the node can resolve it before the name servers know it.
            - --keva-address=$(POD_NAME).{{ $nodes }}:3700
            - --user-address=$(POD_NAME).{{ $nodes }}:3800
            - --join={{ $nodes }}:3700
            {{- with include "keva.settings" (list "" .Values.settings) }}
            {{- trim . | nindent 12 }}
            {{- end }}
          env:
            - name: POD_NAME
              valueFrom: { fieldRef: { fieldPath: metadata.name } }
            # The former plain manifest used the same directory, so the chart can take over its claims.
            - { name: KEVA_WORKING_DIRECTORY, value: /data/keva-data/$(POD_NAME) }
            - { name: KEVA_ADDRESS, value: "https://$(POD_NAME).{{ $nodes }}:3800" }
            - name: KEVA__MEMBERSHIP__FOUNDERS
              valueFrom: { configMapKeyRef: { name: {{ $name }}, key: founders } }
            - { name: KEVA__MEMBERSHIP__DESIRED_STATE, value: /desired/desired.toml }
            # This is empty, unless Kubernetes copies the machine's zone to the pod.
            - name: KEVA__MEMBERSHIP__ZONE
              valueFrom: { fieldRef: { fieldPath: "metadata.labels['topology.kubernetes.io/zone']" } }
            - { name: KEVA__SECURITY__CERTIFICATE, value: /tls/tls.crt }
            - { name: KEVA__SECURITY__KEY, value: /tls/tls.key }
            - { name: KEVA__SECURITY__CA, value: /tls/ca.crt }
            - { name: KEVA__SECURITY__TOKENS, value: "on" }
            - name: KEVA__SECURITY__FIRST_TOKENS
              valueFrom: { secretKeyRef: { name: {{ $name }}-tokens, key: hashes } }
            - name: KEVA__GOSSIP__ENCRYPT_KEY
              valueFrom: { secretKeyRef: { name: {{ $name }}-tokens, key: gossip-key } }
            - { name: KEVA__BACKUP__DIRECTORY, value: /backups }
            - { name: KEVA__BACKUP__CHANGES, value: "on" }
            # kubectl drain refuses a pod with an emptyDir. Keva unlinks its temporary files at once, and a full /backups stops no write.
            - { name: TMPDIR, value: /backups }
            {{- if .Values.recovery.copyClaim }}
            - { name: KEVA__BACKUP__COPY_DIRECTORY, value: /copy }
            {{- end }}
          ports:
            - { name: nodes, containerPort: 3700, protocol: TCP }
            - { name: gossip, containerPort: 3700, protocol: UDP }
            - { name: https, containerPort: 3800, protocol: TCP }
          # A node has an hour to restore its data.
          startupProbe:
            httpGet: { path: /health/live, port: https, scheme: HTTPS }
            periodSeconds: 1
            timeoutSeconds: 5
            failureThreshold: 3600
          livenessProbe:
            httpGet: { path: /health/live, port: https, scheme: HTTPS }
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 6
            terminationGracePeriodSeconds: 30
          readinessProbe:
            httpGet: { path: /health/ready, port: https, scheme: HTTPS }
            periodSeconds: 1
            timeoutSeconds: 2
            failureThreshold: 5
          lifecycle:
            preStop:
              exec:
                command: [keva, cluster, await-stop, --delay, 3s]
          resources:
            {{- toYaml .Values.resources | nindent 12 }}
          volumeMounts:
            - { name: data, mountPath: /data }
            - { name: backups, mountPath: /backups }
            - { name: desired, mountPath: /desired, readOnly: true }
            - { name: tls, mountPath: /tls, readOnly: true }
            {{- if .Values.recovery.copyClaim }}
            - { name: copy, mountPath: /copy, readOnly: true }
            {{- end }}
      volumes:
        - { name: desired, configMap: { name: {{ $name }} } }
        - name: tls
          secret:
            secretName: {{ include "keva.tlsSecret" . }}
            defaultMode: 0440
            items: [{ key: tls.crt, path: tls.crt }, { key: tls.key, path: tls.key }, { key: ca.crt, path: ca.crt }]
        {{- with .Values.recovery.copyClaim }}
        - { name: copy, persistentVolumeClaim: { claimName: {{ quote . }}, readOnly: true } }
        {{- end }}
  volumeClaimTemplates:
    {{- range $claim, $values := dict "data" .Values.persistence "backups" .Values.backups }}
    - apiVersion: v1
      kind: PersistentVolumeClaim
      metadata: { name: {{ $claim }} }
      spec:
        {{- include "keva.claim" $values | nindent 8 }}
    {{- end }}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
{{ include "keva.metadata" (list . "") }}
spec:
  maxUnavailable: 1
  unhealthyPodEvictionPolicy: AlwaysAllow
  selector:
    matchLabels:
      {{- include "keva.nodeLabels" . | nindent 6 }}
