# A pipeline step that samples a model on the cluster "drey" in the same namespace, and prints its summary as JSON.
# The Job succeeds only if the run converges. See docs/clusters/pipelines.md.
apiVersion: batch/v1
kind: Job
metadata:
  name: eight-schools
spec:
  backoffLimit: 2
  podFailurePolicy:
    rules:
      - action: FailJob # wrong usage (2) and failure to converge (3) would only recur with the same seed
        onExitCodes: {containerName: drey, operator: In, values: [2, 3]}
  template:
    metadata:
      labels: {drey-client: "true"} # the cluster's network policy admits only such pods
    spec:
      restartPolicy: Never
      automountServiceAccountToken: false
      securityContext:
        runAsNonRoot: true
        runAsUser: 65532
        fsGroup: 65532
        seccompProfile: {type: RuntimeDefault}
      containers:
        - name: drey
          image: registry.invalid/drey:0.2.0 # replace with the image of your workers
          args:
            - run
            - eight-schools
            - --seed=1
            - --target-accept=0.95
            - --cluster=nats://drey:4222
            - --certs=/certs
            - --out=/results/run
            - --require-convergence
            - --json
            - --quiet
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          volumeMounts:
            - {name: certs, mountPath: /certs, readOnly: true}
            - {name: results, mountPath: /results}
            - {name: tmp, mountPath: /tmp}
      volumes:
        - name: certs # an administrator's; a Secret with a user's certificate suffices
          secret: {secretName: drey-client, defaultMode: 0440}
        - name: results # the draws also stay on the cluster
          emptyDir: {}
        - name: tmp
          emptyDir: {}
