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
  /** Each client keeps cookies until it replaces its pool. */
  readonly cookies?: boolean;
}

export interface Sample {
  /** When the request was sent, epoch ms. */
  readonly at: number;
  /** The HTTP status, `timeout`, or the socket error's code. */
  readonly result: string;
  /** The response header `x-version`. */
  readonly version: string;
  /** Names the cookie jar; absent: the client keeps no cookies. */
  readonly client?: string;
}

interface Client {
  readonly generation: number;
  readonly agent: http.Agent;
  readonly id: string;
  /** `name=value` by name. */
  readonly jar: Map<string, string>;
}

/** One request in 50 goes to /api/pay. */
const PAY_SHARE = 0.02;

const request = (load: Load, { agent, jar }: Client): Promise<Sample> =>
  new Promise((resolve) => {
    const at = Date.now();
    const path = Math.random() < PAY_SHARE ? '/api/pay' : '/api/orders';
    const signal = AbortSignal.timeout(load.timeoutMs);
    const failed = ({ code = 'error' }: NodeJS.ErrnoException): void =>
      resolve({ at, result: signal.aborted ? 'timeout' : code, version: '' });
    const headers = { host: load.host, ...(jar.size > 0 && { cookie: [...jar.values()].join('; ') }) };
    http
      .get({ host: load.address, path, headers, agent, signal }, (response) => {
        for (const cookie of load.cookies === true ? (response.headers['set-cookie'] ?? []) : []) {
          const [pair = ''] = cookie.split(';');
          jar.set(pair.split('=')[0] ?? '', pair);
        }
        const version = String(response.headers['x-version'] ?? '');
        response.on('error', failed).on('end', () => resolve({ at, result: String(response.statusCode), version }));
        response.resume();
      })
      .on('error', failed);
  });

const start = (load: Load): void => {
  const { rps, clients, keepAlive, maxSockets = Number.POSITIVE_INFINITY, reconnectMs, timeoutMs } = load;
  const pools = new Map<number, Client>();
  const clientOf = (client: number): Client => {
    // Clients reconnect one after the other, not all at once.
    const generation = reconnectMs === undefined ? 0 : Math.floor(performance.now() / reconnectMs + client / clients);
    const pool = pools.get(client);
    if (pool?.generation === generation) return pool;
    setTimeout(() => pool?.agent.destroy(), 2 * timeoutMs);
    const agent = new http.Agent({ keepAlive, maxSockets, scheduling: 'fifo' });
    const next = { generation, agent, id: crypto.randomUUID().slice(0, 8), jar: new Map<string, string>() };
    pools.set(client, next);
    return next;
  };
  const began = performance.now();
  let sent = 0;
  setInterval(() => {
    for (; sent < ((performance.now() - began) * rps) / 1000; sent += 1) {
      const client = clientOf(sent % clients);
      const named = load.cookies === true ? { client: client.id } : {};
      void request(load, client).then((sample) => console.log(JSON.stringify({ ...sample, ...named })));
    }
  }, 1000 / rps);
};

process.on('SIGTERM', () => process.exit(0));
for (const load of JSON.parse(process.env['LOADS'] ?? '[]') as readonly Load[]) start(load);
