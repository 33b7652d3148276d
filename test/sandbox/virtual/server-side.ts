import { EventEmitter } from 'node:events';
import type { IncomingMessage, ServerResponse } from 'node:http';
import type { ParsedHttpRequest } from './request-args.ts';

/** The part of a response that is sent in one write. */
export interface ResponsePart {
  readonly status: number;
  readonly headers: Readonly<Record<string, string>>;
  readonly chunk: Buffer | null;
  readonly isLast: boolean;
}

export interface ServerExchange {
  readonly request: IncomingMessage;
  readonly response: ServerResponse;
  /** Closes the response, because the client has stopped waiting for it. */
  gone(): void;
}

type Chunk = string | Buffer | undefined;

/** Implements only the parts of IncomingMessage that the sandbox's servers read. */
const createIncomingRequest = ({ method, path, headers }: ParsedHttpRequest, body: Buffer | null): IncomingMessage =>
  ({
    method,
    url: path,
    headers,
    async *[Symbol.asyncIterator]() {
      if (body !== null) yield body;
    },
  }) as unknown as IncomingMessage;

/**
 * Creates the request and response objects that a server handles. `hangUp` is called if the connection breaks before
 * the response is complete.
 */
export const createServerSide = (
  parsed: ParsedHttpRequest,
  body: Buffer | null,
  send: (part: ResponsePart) => void,
  hangUp: () => void,
): ServerExchange => {
  const headers: Record<string, string> = {};
  const state = { hasEnded: false, isClosed: false };
  const request = createIncomingRequest(parsed, body);
  const sendPart = (chunk: Chunk, isLast: boolean): void => {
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
    writeHead: (status: number, extraHeaders: Readonly<Record<string, unknown>> = {}): void => {
      for (const [name, value] of Object.entries(extraHeaders))
        if (value !== undefined) response.setHeader(name, value);
      Object.assign(response, { statusCode: status, headersSent: true });
    },
    flushHeaders: (): void => sendPart(undefined, false),
    write: (chunk: Chunk, onWritten?: unknown): boolean => {
      if (!state.hasEnded) sendPart(chunk, false);
      if (typeof onWritten === 'function') process.nextTick(onWritten as () => void);
      return true;
    },
    end: (chunk?: Chunk): unknown => {
      if (state.hasEnded) return response;
      state.hasEnded = true;
      sendPart(chunk, true);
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
