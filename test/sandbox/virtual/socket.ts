import { Duplex } from 'node:stream';

/** The simulated network link between the two ends of a connection. */
export interface VirtualLink {
  readonly now: () => number;
  readonly latency: () => number;
  /** Runs `callback` after `ms`, even if the sender has died in the meantime. */
  readonly deliver: (ms: number, callback: () => void) => void;
  /** Runs `callback` in the async context of the run that opened the connection. */
  readonly as: (callback: () => void) => void;
}

/** An in-memory end of a connection, with the parts of `net.Socket` that HTTP clients and servers use. */
export interface MemorySocket extends Duplex {
  readonly remoteAddress: string;
  connecting: boolean;
  /** Emits `connect` and `ready`. */
  connected(): void;
}

type SendToPeer = (callback: (peer: MemorySocket) => void) => void;

const createMemorySocket = (send: SendToPeer): MemorySocket => {
  const end = (): void => send((peer) => peer.push(null));
  const duplex = new Duplex({
    allowHalfOpen: false,
    read: () => {
      // Data is pushed as it arrives.
    },
    write: (chunk: Buffer, _encoding, done) => {
      if (chunk.length > 0) send((peer) => peer.push(chunk));
      process.nextTick(done);
    },
    // Node's HTTP code writes a response's head, length, body and end separately, and corks the socket to send them as
    // one.
    writev: (chunks, done) => {
      const data = Buffer.concat(chunks.map(({ chunk }) => chunk as Buffer));
      if (data.length > 0) send((peer) => peer.push(data));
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
  const returnSocket = (): MemorySocket => socket;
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
    setTimeout: returnSocket,
    setNoDelay: returnSocket,
    setKeepAlive: returnSocket,
    ref: returnSocket,
    unref: returnSocket,
  });
  return socket;
};

/**
 * Creates the client and server ends of a connection. Data arrives in order, even if the latencies of its chunks
 * differ.
 */
export const createSocketPair = (line: VirtualLink): readonly [client: MemorySocket, served: MemorySocket] => {
  const createChannel = (getPeer: () => MemorySocket, runInContext: VirtualLink['as']) => {
    const state = { arrivesAt: 0 };
    return (callback: (peer: MemorySocket) => void): void => {
      state.arrivesAt = Math.max(state.arrivesAt, line.now() + line.latency());
      line.deliver(state.arrivesAt - line.now(), () => {
        const peer = getPeer();
        if (!peer.destroyed && !peer.readableEnded) runInContext(() => callback(peer));
      });
    };
  };
  const client: MemorySocket = createMemorySocket(
    createChannel(
      () => serverSide,
      (callback) => callback(),
    ),
  );
  const serverSide: MemorySocket = createMemorySocket(createChannel(() => client, line.as));
  return [client, serverSide];
};

/** Creates a socket whose connection attempt fails with this error. */
export const createFailedSocket = (error: Error): MemorySocket => {
  const socket = createMemorySocket(() => undefined);
  process.nextTick(() => socket.destroy(error));
  return socket;
};
