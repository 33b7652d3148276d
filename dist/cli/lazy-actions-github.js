let library;
for (const name of ["context","getOctokit"])
  Object.defineProperty(exports, name, { enumerable: true, get: () => (library ??= require('./libraries/actions-github.js'))[name] });
