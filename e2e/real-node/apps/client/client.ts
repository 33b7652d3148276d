// The users of a case, as a pod: open-loop load without retries. Prints one JSON line for each finished request.
import http from 'node:http';

export interface Load {
  /** DNS name to connect to, and the Host header. */
  readonly address: string;
  readonly host: string;
  readonly rps: number;
  /** Each client has its own connection pool. */
  readonly clients: number;
  readonly keepAlive: boolean;
  /** Connections in a pool; absent: as many as needed. */
  readonly maxSockets?: number;
  /** A client replaces its pool this often; absent: never. */
  readonly reconnectMs?: number;
  readonly timeoutMs: number;
}

export interface Sample {
  /** When the request was sent, epoch ms. */
  readonly at: number;
  /** The HTTP status, `timeout`, or the socket error's code. */
  readonly result: string;
  /** The response header `x-version`. */
  readonly version: string;
}

/** One request in 50 goes to /api/pay. */
const PAY_SHARE = 0.02;

const request = (load: Load, agent: http.Agent): Promise<Sample> =>
  new Promise((resolve) => {
    const at = Date.now();
    const path = Math.random() < PAY_SHARE ? '/api/pay' : '/api/orders';
    const signal = AbortSignal.timeout(load.timeoutMs);
    const failed = ({ code = 'error' }: NodeJS.ErrnoException): void =>
      resolve({ at, result: signal.aborted ? 'timeout' : code, version: '' });
    http
      .get({ host: load.address, path, headers: { host: load.host }, agent, signal }, (response) => {
        const version = String(response.headers['x-version'] ?? '');
        response.on('error', failed).on('end', () => resolve({ at, result: String(response.statusCode), version }));
        response.resume();
      })
      .on('error', failed);
  });

const start = (load: Load): void => {
  const { rps, clients, keepAlive, maxSockets = Number.POSITIVE_INFINITY, reconnectMs, timeoutMs } = load;
  const pools = new Map<number, { readonly generation: number; readonly agent: http.Agent }>();
  const agentOf = (client: number): http.Agent => {
    // Clients reconnect one after the other, not all at once.
    const generation = reconnectMs === undefined ? 0 : Math.floor(performance.now() / reconnectMs + client / clients);
    const pool = pools.get(client);
    if (pool?.generation === generation) return pool.agent;
    setTimeout(() => pool?.agent.destroy(), 2 * timeoutMs);
    const agent = new http.Agent({ keepAlive, maxSockets, scheduling: 'fifo' });
    pools.set(client, { generation, agent });
    return agent;
  };
  const began = performance.now();
  let sent = 0;
  setInterval(() => {
    for (; sent < ((performance.now() - began) * rps) / 1000; sent += 1)
      void request(load, agentOf(sent % clients)).then((sample) => console.log(JSON.stringify(sample)));
  }, 1000 / rps);
};

process.on('SIGTERM', () => process.exit(0));
for (const load of JSON.parse(process.env['LOADS'] ?? '[]') as readonly Load[]) start(load);
