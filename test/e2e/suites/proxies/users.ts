import http from 'node:http';
import https from 'node:https';
import { setTimeout as sleep } from 'node:timers/promises';

/** Where the users find the shop. */
export interface Door {
  readonly port: number;
  readonly host: string;
  /** By TLS: whose certificate it is does not matter here. */
  readonly isTls: boolean;
}

export interface Question {
  readonly path: string;
  readonly headers?: Readonly<Record<string, string>>;
  /** Bytes that are sent along. */
  readonly bytes?: number;
}

export interface Reply {
  /** 0: there was none. */
  readonly code: number;
  readonly headers: http.IncomingHttpHeaders;
  readonly body: string;
  readonly problem?: string;
}

export type Connection = http.Agent;

export const connectionTo = ({ isTls }: Door, isKept: boolean): Connection =>
  isTls ? new https.Agent({ keepAlive: isKept, maxSockets: 1 }) : new http.Agent({ keepAlive: isKept, maxSockets: 1 });

const isClosed = (problem: string): boolean => ['ECONNRESET', 'EPIPE'].includes(problem);

const once = (door: Door, agent: Connection, { path, headers = {}, bytes = 0 }: Question) =>
  new Promise<Reply & { readonly isReused: boolean }>((resolve) => {
    const options = {
      agent,
      host: '127.0.0.1',
      port: door.port,
      path,
      method: 'POST', // A proxy would repeat a GET and hide a loss.
      headers: { host: door.host, 'content-length': bytes, ...headers },
      ...(door.isTls && { servername: door.host, rejectUnauthorized: false }),
      timeout: 20_000,
    };
    const request = (door.isTls ? https : http).request(options, (response) => {
      let body = '';
      response.setEncoding('utf8');
      response.on('data', (chunk: string) => {
        body += chunk;
      });
      const told = { code: response.statusCode ?? 0, headers: response.headers, isReused: request.reusedSocket };
      response.on('end', () => resolve({ ...told, body }));
      response.on('error', ({ message }) => resolve({ ...told, code: 0, body, problem: message }));
    });
    request.on('timeout', () => request.destroy(new Error('no answer for 20 s')));
    request.on('error', (error: NodeJS.ErrnoException) =>
      resolve({ code: 0, headers: {}, body: '', problem: error.code ?? error.message, isReused: request.reusedSocket }),
    );
    request.end(Buffer.alloc(bytes, 'x'));
  });

/** Asks again where a kept connection was closed under the question, as every client has to: RFC 9112, section 9.3.1. */
export const ask = async (door: Door, agent: Connection, question: Question): Promise<Reply> => {
  const reply = await once(door, agent, question);
  return reply.isReused && isClosed(reply.problem ?? '') ? once(door, agent, question) : reply;
};

export interface Answered {
  readonly service: string;
  readonly pod: string;
  readonly code: number;
  readonly sentAt: number;
  readonly endedAt: number;
  readonly problem?: string;
}

export interface Users {
  readonly answers: readonly Answered[];
  end(): Promise<void>;
}

/** Users who keep their connection and as many who open a new one each time, each with one request at a time. */
export const startUsers = (door: Door, path: string, each = 4): Users => {
  const answers: Answered[] = [];
  let isOver = false;
  const user = async (isKept: boolean): Promise<void> => {
    const agent = connectionTo(door, isKept);
    while (!isOver) {
      const sentAt = performance.now();
      const { code, headers, problem } = await ask(door, agent, { path });
      const [service, pod] = [String(headers['x-service'] ?? ''), String(headers['x-pod'] ?? '')];
      const endedAt = performance.now();
      answers.push({ service, pod, code, sentAt, endedAt, ...(problem !== undefined && { problem }) });
      await sleep(1);
    }
    agent.destroy();
  };
  const all = [true, false].flatMap((isKept) => Array.from({ length: each }, () => user(isKept)));
  return {
    answers,
    end: async () => {
      isOver = true;
      await Promise.all(all);
    },
  };
};
