// Node's HTTP client without a network. Who asks a server of this process is handed to it as an object: a socket, an agent
// and two parsers for each request take most of the time of a release.
import { EventEmitter } from 'node:events';
import { type ClientRequest, type IncomingMessage, type Server, STATUS_CODES } from 'node:http';
import { Readable } from 'node:stream';
import type { Asked } from './asked.ts';
import { type Piece, type Served, serve } from './served.ts';
import type { Line } from './socket.ts';

export interface Ending {
  destroy(): unknown;
}

/** To the server that listens there. */
export interface Way {
  readonly line: Line;
  readonly server: Server;
  /** Who ends what the client has open: its run when it dies, and the next start. */
  readonly clients: readonly Set<Ending>[];
  /** What the server has open. */
  readonly serving: Set<Ending>;
}

export type Find = (asked: Asked, done: (found: Way | Error) => void) => void;

const reset = (message: string): Error => Object.assign(new Error(message), { code: 'ECONNRESET' });

const abortError = ({ reason }: AbortSignal): Error =>
  Object.assign(new Error('The operation was aborted', { cause: reason }), { name: 'AbortError', code: 'ABORT_ERR' });

/** What one end tells the other, in its order, however long each piece takes. */
const towards = ({ now, latency, deliver }: Line): ((act: () => void) => void) => {
  const state = { arrivesAt: 0 };
  return (act) => {
    state.arrivesAt = Math.max(state.arrivesAt, now() + latency());
    deliver(state.arrivesAt - now(), act);
  };
};

/** `leave`: the reader has had enough before the end. */
const answerOf = ({ status, headers }: Piece, leave: () => void): IncomingMessage => {
  const answer = new Readable({
    read: () => {
      // What comes is pushed.
    },
    destroy: (error, done) => {
      leave();
      // As Node's: whoever does not listen is not told.
      process.nextTick(() => done(answer.listenerCount('error') === 0 ? null : error));
    },
  });
  return Object.assign(answer, {
    statusCode: status,
    statusMessage: STATUS_CODES[status] ?? '',
    headers,
    rawHeaders: Object.entries(headers).flat(),
  }) as unknown as IncomingMessage;
};

interface State {
  readonly body: Buffer[];
  answer: IncomingMessage | null;
  /** Tells the server that nobody waits any more, and whoever could end this that there is nothing to end. */
  close: () => void;
  isOver: boolean;
}

/** Carries the request there and the answer back. */
const carry = (
  asked: Asked,
  body: Buffer | null,
  way: Way,
  receive: (piece: Piece) => void,
  lost: () => void,
): Served => {
  const back = towards(way.line);
  const served = serve(
    asked,
    body,
    (piece) => back(() => way.line.as(() => receive(piece))),
    () => back(() => way.line.as(lost)),
  );
  way.serving.add(served.response);
  served.response.once('close', () => way.serving.delete(served.response));
  return served;
};

export const createRequest = (asked: Asked, find: Find): ClientRequest => {
  const state: State = { body: [], answer: null, close: () => undefined, isOver: false };
  const over = (): boolean => {
    if (state.isOver) return false;
    state.isOver = true;
    asked.signal?.removeEventListener('abort', abort);
    state.close();
    process.nextTick(() => request.emit('close'));
    return true;
  };
  const fail = (error: Error): void => {
    const { answer } = state;
    if (!over()) return;
    if (answer !== null) answer.destroy(reset('aborted'));
    else process.nextTick(() => request.emit('error', error));
  };
  const abort = (): void => fail(abortError(asked.signal as AbortSignal));
  const receive = (piece: Piece): void => {
    if (state.isOver) return;
    if (state.answer === null) {
      state.answer = answerOf(piece, over);
      if (!request.emit('response', state.answer)) state.answer.resume();
    }
    if (piece.chunk !== null) state.answer.push(piece.chunk);
    if (!piece.isLast) return;
    state.answer.push(null);
    over();
  };
  const open = (way: Way): void => {
    const there = towards(way.line);
    const body = state.body.length === 0 ? null : Buffer.concat(state.body);
    const served = carry(asked, body, way, receive, () => fail(reset('socket hang up')));
    for (const all of way.clients) all.add(request);
    state.close = () => {
      for (const all of way.clients) all.delete(request);
      if (!served.response.destroyed) there(served.gone);
    };
    there(() => served.response.destroyed || way.server.emit('request', served.request, served.response));
  };
  const request = Object.assign(new EventEmitter(), {
    write: (chunk: string | Buffer): boolean => state.body.push(Buffer.from(chunk as string)) > 0,
    end: (chunk?: string | Buffer): unknown => {
      if (chunk !== undefined) request.write(chunk);
      process.nextTick(() => {
        if (!state.isOver) find(asked, (found) => (found instanceof Error ? fail(found) : open(found)));
      });
      return request;
    },
    destroy: (error?: Error): unknown => {
      fail(error ?? reset('socket hang up'));
      return request;
    },
    abort: (): unknown => request.destroy(),
    setTimeout: (): unknown => request,
  });
  if (asked.signal?.aborted) process.nextTick(abort);
  else asked.signal?.addEventListener('abort', abort, { once: true });
  return request as unknown as ClientRequest;
};
