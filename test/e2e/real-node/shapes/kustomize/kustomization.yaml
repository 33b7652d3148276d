namespace: ${namespace}
resources: [objects.yaml]
labels: [{ pairs: { part-of: shop } }]
configMapGenerator: [{ name: checkout, literals: [PAGE_SIZE=${pageSize}] }]
images:
  - { name: api, newName: "${api}", newTag: ${tag} }
  - { name: queue, newName: "${queue}", newTag: ${tag} }
