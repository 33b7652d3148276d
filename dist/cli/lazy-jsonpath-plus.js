let library;
for (const name of ["JSONPath","JSONPathClass"])
  Object.defineProperty(exports, name, { enumerable: true, get: () => (library ??= require('./libraries/jsonpath-plus.js'))[name] });
