image: ""
pageSize: 20
mailKey: ""
