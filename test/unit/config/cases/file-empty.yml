file: ""
