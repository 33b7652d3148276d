// Loaded into the action's process: it can reach the sandbox and nothing else, whatever a damaged address says.
import { Socket } from 'node:net';

const allowed = new Set((process.env.SANDBOX_PORTS ?? '').split(','));
const { connect } = Socket.prototype;

Socket.prototype.connect = function (...args) {
  const [options] = Array.isArray(args[0]) ? args[0] : args;
  const { host = 'localhost', port } = typeof options === 'object' ? options : { host: args[1], port: options };
  if (host === '127.0.0.1' && allowed.has(String(port))) return connect.apply(this, args);
  process.stderr.write('not the sandbox\n');
  this.destroy(Object.assign(new Error('not the sandbox'), { code: 'ECONNREFUSED' }));
  return this;
};
