import { EventEmitter } from 'node:events';
import type { IncomingMessage, ServerResponse } from 'node:http';
import type { Asked } from './asked.ts';

/** Of an answer, what goes on its way at once. */
export interface Piece {
  readonly status: number;
  readonly headers: Readonly<Record<string, string>>;
  readonly chunk: Buffer | null;
  readonly isLast: boolean;
}

export interface Served {
  readonly request: IncomingMessage;
  readonly response: ServerResponse;
  /** Nobody waits for the answer any more. */
  gone(): void;
}

type Chunk = string | Buffer | undefined;

/** As far as the sandbox's servers read one. */
const requestOf = ({ method, path, headers }: Asked, body: Buffer | null): IncomingMessage =>
  ({
    method,
    url: path,
    headers,
    async *[Symbol.asyncIterator]() {
      if (body !== null) yield body;
    },
  }) as unknown as IncomingMessage;

/** A server's end of a request. `hangUp`: the connection breaks before the answer was complete. */
export const serve = (asked: Asked, body: Buffer | null, send: (piece: Piece) => void, hangUp: () => void): Served => {
  const headers: Record<string, string> = {};
  const state = { hasEnded: false, isClosed: false };
  const request = requestOf(asked, body);
  const put = (chunk: Chunk, isLast: boolean): void => {
    response.headersSent = true;
    const bytes = chunk === undefined || chunk.length === 0 ? null : Buffer.from(chunk as string);
    send({ status: response.statusCode, headers, chunk: bytes, isLast });
  };
  const close = (): void => {
    if (state.isClosed) return;
    Object.assign(state, { hasEnded: true, isClosed: true });
    response.destroyed = true;
    response.emit('close');
  };
  const response = Object.assign(new EventEmitter(), {
    req: request,
    statusCode: 200,
    headersSent: false,
    destroyed: false,
    setHeader: (name: string, value: unknown): void => {
      headers[name.toLowerCase()] = String(value);
    },
    writeHead: (status: number, more: Readonly<Record<string, unknown>> = {}): void => {
      for (const [name, value] of Object.entries(more)) if (value !== undefined) response.setHeader(name, value);
      Object.assign(response, { statusCode: status, headersSent: true });
    },
    flushHeaders: (): void => put(undefined, false),
    write: (chunk: Chunk, written?: unknown): boolean => {
      if (!state.hasEnded) put(chunk, false);
      if (typeof written === 'function') process.nextTick(written as () => void);
      return true;
    },
    end: (chunk?: Chunk): unknown => {
      if (state.hasEnded) return response;
      state.hasEnded = true;
      put(chunk, true);
      process.nextTick(() => {
        response.emit('finish');
        close();
      });
      return response;
    },
    destroy: (): unknown => {
      if (!state.hasEnded) hangUp();
      state.hasEnded = true;
      response.destroyed = true;
      process.nextTick(close);
      return response;
    },
  });
  return { request, response: response as unknown as ServerResponse, gone: close };
};
