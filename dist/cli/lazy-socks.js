let library;
for (const name of ["SocksClient","SocksClientError"])
  Object.defineProperty(exports, name, { enumerable: true, get: () => (library ??= require('./libraries/socks.js').default)[name] });
