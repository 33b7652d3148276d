let library;
for (const name of ["JSONPath"])
  Object.defineProperty(exports, name, { enumerable: true, get: () => (library ??= require('./libraries/jsonpath-plus.js'))[name] });
