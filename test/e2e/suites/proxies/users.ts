import http from 'node:http';
import https from 'node:https';
import { setTimeout as sleep } from 'node:timers/promises';

/** The address at which clients reach the proxy. */
export interface ProxyAddress {
  readonly port: number;
  readonly host: string;
  /** True if clients connect with TLS. They do not verify the certificate. */
  readonly isTls: boolean;
}

export interface ProbeRequest {
  readonly path: string;
  readonly headers?: Readonly<Record<string, string>>;
  /** The size of the request body, in bytes. */
  readonly bytes?: number;
}

export interface ProbeResponse {
  /** The HTTP status, or 0 if there was no complete response. */
  readonly code: number;
  readonly headers: http.IncomingHttpHeaders;
  readonly body: string;
  readonly problem?: string;
}

export type ProxyConnection = http.Agent;

export const createProxyConnection = ({ isTls }: ProxyAddress, isKeepAlive: boolean): ProxyConnection =>
  isTls
    ? new https.Agent({ keepAlive: isKeepAlive, maxSockets: 1 })
    : new http.Agent({ keepAlive: isKeepAlive, maxSockets: 1 });

const isConnectionClosedError = (problem: string): boolean => ['ECONNRESET', 'EPIPE'].includes(problem);

const sendRequestOnce = (
  address: ProxyAddress,
  agent: ProxyConnection,
  { path, headers = {}, bytes = 0 }: ProbeRequest,
) =>
  new Promise<ProbeResponse & { readonly isReused: boolean }>((resolve) => {
    const options = {
      agent,
      host: '127.0.0.1',
      port: address.port,
      path,
      method: 'POST', // A proxy would retry a GET, which would hide a lost request.
      headers: { host: address.host, 'content-length': bytes, ...headers },
      ...(address.isTls && { servername: address.host, rejectUnauthorized: false }),
      timeout: 20_000,
    };
    const request = (address.isTls ? https : http).request(options, (response) => {
      let body = '';
      response.setEncoding('utf8');
      response.on('data', (chunk: string) => {
        body += chunk;
      });
      const responseHead = {
        code: response.statusCode ?? 0,
        headers: response.headers,
        isReused: request.reusedSocket,
      };
      response.on('end', () => resolve({ ...responseHead, body }));
      response.on('error', ({ message }) => resolve({ ...responseHead, code: 0, body, problem: message }));
    });
    request.on('timeout', () => request.destroy(new Error('no response within 20 s')));
    request.on('error', (error: NodeJS.ErrnoException) =>
      resolve({ code: 0, headers: {}, body: '', problem: error.code ?? error.message, isReused: request.reusedSocket }),
    );
    request.end(Buffer.alloc(bytes, 'x'));
  });

/**
 * Retries once if a keep-alive connection was closed during the request, as every client must: RFC 9112, section 9.3.1.
 */
export const sendProbeRequest = async (
  address: ProxyAddress,
  agent: ProxyConnection,
  probe: ProbeRequest,
): Promise<ProbeResponse> => {
  const reply = await sendRequestOnce(address, agent, probe);
  return reply.isReused && isConnectionClosedError(reply.problem ?? '')
    ? sendRequestOnce(address, agent, probe)
    : reply;
};

export interface SteadyResponse {
  readonly service: string;
  readonly pod: string;
  readonly code: number;
  readonly sentAt: number;
  readonly endedAt: number;
  readonly problem?: string;
}

export interface SteadyClients {
  readonly answers: readonly SteadyResponse[];
  end(): Promise<void>;
}

/**
 * Starts clients that keep their connection, and as many that open a new one for each request. Each client sends one
 * request at a time.
 */
export const startSteadyClients = (address: ProxyAddress, path: string, clientsPerKind = 4): SteadyClients => {
  const answers: SteadyResponse[] = [];
  let isOver = false;
  const runClient = async (isKeepAlive: boolean): Promise<void> => {
    const agent = createProxyConnection(address, isKeepAlive);
    while (!isOver) {
      const sentAt = performance.now();
      const { code, headers, problem } = await sendProbeRequest(address, agent, { path });
      const [service, pod] = [String(headers['x-service'] ?? ''), String(headers['x-pod'] ?? '')];
      const endedAt = performance.now();
      answers.push({ service, pod, code, sentAt, endedAt, ...(problem !== undefined && { problem }) });
      await sleep(1);
    }
    agent.destroy();
  };
  const clients = [true, false].flatMap((isKeepAlive) =>
    Array.from({ length: clientsPerKind }, () => runClient(isKeepAlive)),
  );
  return {
    answers,
    end: async () => {
      isOver = true;
      await Promise.all(clients);
    },
  };
};
