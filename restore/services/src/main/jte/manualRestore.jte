@param OwnerProcedure owner
@param String name
@param String toFile
Write the restored file, and copy it to ${OwnerProcedure.SNAPSHOT} on every etcd node:

```sh
${toFile}
```

@template.replaceData(owner)

Check the cluster. Then delete the restored file here and on every node, because it contains all secrets:

```sh
quorate cluster status -c ${name}
```
