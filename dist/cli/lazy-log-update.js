let library;
for (const name of ["createLogUpdate","default","logUpdateStderr"])
  Object.defineProperty(exports, name, { enumerable: true, get: () => (library ??= require('./libraries/log-update.js'))[name] });
