file: |
  metrics:
  	- name: a
