import { Duplex } from 'node:stream';

/** What lies between two ends. */
export interface Line {
  readonly now: () => number;
  readonly latency: () => number;
  /** After that many ms, even if the sender has died meanwhile. */
  readonly deliver: (ms: number, act: () => void) => void;
  /** In the name of whoever opened the connection. */
  readonly as: (act: () => void) => void;
}

/** One end of a connection, with what HTTP clients and servers ask of a `net.Socket`. */
export interface MemorySocket extends Duplex {
  readonly remoteAddress: string;
  connecting: boolean;
  /** Tells whoever waits for it. */
  connected(): void;
}

type Send = (act: (peer: MemorySocket) => void) => void;

const createSocket = (send: Send): MemorySocket => {
  const end = (): void => send((peer) => peer.push(null));
  const duplex = new Duplex({
    allowHalfOpen: false,
    read: () => {
      // What comes is pushed.
    },
    write: (chunk: Buffer, _encoding, done) => {
      if (chunk.length > 0) send((peer) => peer.push(chunk));
      process.nextTick(done);
    },
    // HTTP writes head, length, text and end of an answer by themselves, and holds them back to go as one.
    writev: (chunks, done) => {
      const all = Buffer.concat(chunks.map(({ chunk }) => chunk as Buffer));
      if (all.length > 0) send((peer) => peer.push(all));
      process.nextTick(done);
    },
    final: (done) => {
      end();
      process.nextTick(done);
    },
    destroy: (error, done) => {
      end();
      done(error);
    },
  });
  const itself = (): MemorySocket => socket;
  const socket: MemorySocket = Object.assign(duplex, {
    remoteAddress: '127.0.0.1',
    remoteFamily: 'IPv4',
    localAddress: '127.0.0.1',
    connecting: true,
    connected: () => {
      socket.connecting = false;
      socket.emit('connect');
      socket.emit('ready');
    },
    setTimeout: itself,
    setNoDelay: itself,
    setKeepAlive: itself,
    ref: itself,
    unref: itself,
  });
  return socket;
};

/** Client and server end. What one sends arrives in its order, however long each piece takes. */
export const socketPair = (line: Line): readonly [client: MemorySocket, served: MemorySocket] => {
  const way = (to: () => MemorySocket, as: Line['as']) => {
    const state = { arrivesAt: 0 };
    return (act: (peer: MemorySocket) => void): void => {
      state.arrivesAt = Math.max(state.arrivesAt, line.now() + line.latency());
      line.deliver(state.arrivesAt - line.now(), () => {
        const peer = to();
        if (!peer.destroyed && !peer.readableEnded) as(() => act(peer));
      });
    };
  };
  const client: MemorySocket = createSocket(
    way(
      () => served,
      (act) => act(),
    ),
  );
  const served: MemorySocket = createSocket(way(() => client, line.as));
  return [client, served];
};

/** A connection that never comes to be. */
export const failedSocket = (error: Error): MemorySocket => {
  const socket = createSocket(() => undefined);
  process.nextTick(() => socket.destroy(error));
  return socket;
};
