// Replaces Node's HTTP client with one that needs no network. A request is passed to a server of this process as an
// object, because a socket, an agent and two parsers per request would take most of a release's run time.
import { EventEmitter } from 'node:events';
import { type ClientRequest, type IncomingMessage, type Server, STATUS_CODES } from 'node:http';
import { Readable } from 'node:stream';
import type { ParsedHttpRequest } from './request-args.ts';
import { createServerSide, type ResponsePart, type ServerExchange } from './server-side.ts';
import type { VirtualLink } from './socket.ts';

export interface Destroyable {
  destroy(): unknown;
}

/** A connection to an in-process HTTP server. */
export interface ServerConnection {
  readonly line: VirtualLink;
  readonly server: Server;
  /** The sets that track the open request, so that it is destroyed when its run dies or the sandbox restarts. */
  readonly clients: readonly Set<Destroyable>[];
  /** The responses that the server has not finished. */
  readonly serving: Set<Destroyable>;
}

export type ConnectToServer = (parsed: ParsedHttpRequest, done: (result: ServerConnection | Error) => void) => void;

const buildConnectionResetError = (message: string): Error => Object.assign(new Error(message), { code: 'ECONNRESET' });

const buildAbortError = ({ reason }: AbortSignal): Error =>
  Object.assign(new Error('The operation was aborted', { cause: reason }), { name: 'AbortError', code: 'ABORT_ERR' });

/** Delivers messages in one direction and in order, even if their latencies differ. */
const createOrderedChannel = ({ now, latency, deliver }: VirtualLink): ((callback: () => void) => void) => {
  const state = { arrivesAt: 0 };
  return (callback) => {
    state.arrivesAt = Math.max(state.arrivesAt, now() + latency());
    deliver(state.arrivesAt - now(), callback);
  };
};

/** Creates the response stream that the client reads. `onDestroy` also runs if the client stops reading early. */
const createIncomingResponse = ({ status, headers }: ResponsePart, onDestroy: () => void): IncomingMessage => {
  const response = new Readable({
    read: () => {
      // Data is pushed as it arrives.
    },
    destroy: (error, done) => {
      onDestroy();
      // Like Node, this only emits the error if there is a listener for it.
      process.nextTick(() => done(response.listenerCount('error') === 0 ? null : error));
    },
  });
  return Object.assign(response, {
    statusCode: status,
    statusMessage: STATUS_CODES[status] ?? '',
    headers,
    rawHeaders: Object.entries(headers).flat(),
  }) as unknown as IncomingMessage;
};

interface RequestState {
  readonly body: Buffer[];
  answer: IncomingMessage | null;
  /**
   * Notifies the server that the client has stopped waiting, and removes the request from the sets of open requests.
   */
  close: () => void;
  isOver: boolean;
}

/** Creates the server's request and response objects, and relays the response to the client. */
const createServerExchange = (
  parsed: ParsedHttpRequest,
  body: Buffer | null,
  connection: ServerConnection,
  receive: (part: ResponsePart) => void,
  onHangUp: () => void,
): ServerExchange => {
  const toClient = createOrderedChannel(connection.line);
  const served = createServerSide(
    parsed,
    body,
    (part) => toClient(() => connection.line.as(() => receive(part))),
    () => toClient(() => connection.line.as(onHangUp)),
  );
  connection.serving.add(served.response);
  served.response.once('close', () => connection.serving.delete(served.response));
  return served;
};

export const createInMemoryRequest = (parsed: ParsedHttpRequest, connect: ConnectToServer): ClientRequest => {
  const state: RequestState = { body: [], answer: null, close: () => undefined, isOver: false };
  const finish = (): boolean => {
    if (state.isOver) return false;
    state.isOver = true;
    parsed.signal?.removeEventListener('abort', abort);
    state.close();
    process.nextTick(() => request.emit('close'));
    return true;
  };
  const fail = (error: Error): void => {
    const { answer } = state;
    if (!finish()) return;
    if (answer !== null) answer.destroy(buildConnectionResetError('aborted'));
    else process.nextTick(() => request.emit('error', error));
  };
  const abort = (): void => fail(buildAbortError(parsed.signal as AbortSignal));
  const receive = (part: ResponsePart): void => {
    if (state.isOver) return;
    if (state.answer === null) {
      state.answer = createIncomingResponse(part, finish);
      if (!request.emit('response', state.answer)) state.answer.resume();
    }
    if (part.chunk !== null) state.answer.push(part.chunk);
    if (!part.isLast) return;
    state.answer.push(null);
    finish();
  };
  const open = (connection: ServerConnection): void => {
    const toServer = createOrderedChannel(connection.line);
    const body = state.body.length === 0 ? null : Buffer.concat(state.body);
    const served = createServerExchange(parsed, body, connection, receive, () =>
      fail(buildConnectionResetError('socket hang up')),
    );
    for (const openRequests of connection.clients) openRequests.add(request);
    state.close = () => {
      for (const openRequests of connection.clients) openRequests.delete(request);
      if (!served.response.destroyed) toServer(served.gone);
    };
    toServer(() => served.response.destroyed || connection.server.emit('request', served.request, served.response));
  };
  const request = Object.assign(new EventEmitter(), {
    write: (chunk: string | Buffer): boolean => state.body.push(Buffer.from(chunk as string)) > 0,
    end: (chunk?: string | Buffer): unknown => {
      if (chunk !== undefined) request.write(chunk);
      process.nextTick(() => {
        if (!state.isOver) connect(parsed, (result) => (result instanceof Error ? fail(result) : open(result)));
      });
      return request;
    },
    destroy: (error?: Error): unknown => {
      fail(error ?? buildConnectionResetError('socket hang up'));
      return request;
    },
    abort: (): unknown => request.destroy(),
    setTimeout: (): unknown => request,
  });
  if (parsed.signal?.aborted) process.nextTick(abort);
  else parsed.signal?.addEventListener('abort', abort, { once: true });
  return request as unknown as ClientRequest;
};
