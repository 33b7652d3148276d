let library;
for (const name of ["SocksProxyAgent"])
  Object.defineProperty(exports, name, { enumerable: true, get: () => (library ??= require('./libraries/socks-proxy-agent.js'))[name] });
