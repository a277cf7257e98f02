# Nodes find each other through this Service. They must do so before they are ready, and while they wait to stop.
apiVersion: v1
kind: Service
{{ include "keva.metadata" (list . "-nodes") }}
    app.kubernetes.io/component: node
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector:
    {{- include "keva.nodeLabels" . | nindent 4 }}
  ports:
    - { name: nodes, port: 3700, protocol: TCP }
    - { name: gossip, port: 3700, protocol: UDP }
    - { name: https, port: 3800, protocol: TCP }
---
apiVersion: v1
kind: Service
{{ include "keva.metadata" (list . "") }}
spec:
  selector:
    {{- include "keva.nodeLabels" . | nindent 4 }}
  ports:
    - { name: https, port: 3800, protocol: TCP }
