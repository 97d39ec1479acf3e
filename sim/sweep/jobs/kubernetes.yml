# A sweep in @count@ shards as an indexed Job, made by ballast sweep --emit.
#
# The pods share the volume claim "ballast" (ReadWriteMany). Copy the working directory onto the
# volume, and the program as ./ballast-simulator. Then:
#
#   kubectl apply -f THIS
#   kubectl wait --for=condition=complete --timeout=24h job/ballast-sweep
#
# The merge gives the verdict. Run it where the volume is mounted:
#
#   ./ballast-simulator @merge@
apiVersion: batch/v1
kind: Job
metadata:
  name: ballast-sweep
spec:
  completionMode: Indexed
  completions: @count@
  parallelism: @count@
  # A pod that replaces an evicted one resumes its shard.
  backoffLimit: @count@
  template:
    spec:
      restartPolicy: Never
      containers:
        - name: shard
          # The image must also hold whatever a scenario's "program" needs.
          image: debian:12-slim
          workingDir: /sweep
          command: [bash, -c]
          args:
            - |
              @consent@exec ./ballast-simulator sweep @arguments@ --jobs 1 \
                --shard auto/@count@ --resume --out @parts@/"index-$JOB_COMPLETION_INDEX"
          resources:
            requests: { cpu: '1', memory: 1Gi }
          volumeMounts:
            - { name: sweep, mountPath: /sweep }
      volumes:
        - name: sweep
          persistentVolumeClaim: { claimName: ballast }
