import fs from 'node:fs';
import { join } from 'node:path';
import { BIN, manifests } from '../settings.ts';
import type { Stack } from '../stack.ts';

/** A data plane beside Traefik. */
export interface Mesh {
  /** HTTP without TLS, for routes of its own kind. */
  readonly gatewayUrl: string;
  /** What its Envoy counts, in Prometheus' format. */
  readonly metricsUrl: string;
}

/** The longest that one of its processes may take to serve, on a busy machine too. */
export const START_MS = 60_000;

export const urlOf = (port: number, path = ''): string => `http://127.0.0.1:${port}${path}`;

export const answers = async (port: number, path: string): Promise<boolean> => (await fetch(urlOf(port, path))).ok;

/** Applies the definitions of a folder and waits until the API server serves them. */
export const define = async ({ kubectl }: Stack, name: string): Promise<void> => {
  const definitions = ['-f', manifests(name)];
  await kubectl(['apply', '--server-side', ...definitions]);
  await kubectl(['wait', '--for=condition=Established', ...definitions, '--timeout=30s']);
};

export const apply = async ({ kubectl }: Stack, items: readonly object[]): Promise<void> => {
  const list = { apiVersion: 'v1', kind: 'List', items };
  await kubectl(['apply', '--server-side', '--field-manager=stack', '-f', '-'], JSON.stringify(list));
};

/** Writes a file of the stack; JSON is YAML. */
export const writeJson = ({ folders }: Stack, name: string, content: object): string => {
  const path = join(folders.run, name);
  fs.writeFileSync(path, JSON.stringify(content));
  return path;
};

export const startEnvoy = (
  { processes }: Stack,
  name: string,
  bootstrap: string,
  flags: readonly string[] = [],
): void =>
  processes.start(name, join(BIN, 'envoy'), [
    ...['--config-path', bootstrap],
    ...['--concurrency', '1'],
    ...['--log-level', 'warning'],
    ...['--component-log-level', 'misc:error'], // istiod sends deprecated fields with every push.
    '--disable-hot-restart', // Two Envoys would share its memory.
    ...flags,
  ]);

/** Suites share a stack: a second control plane would find its ports taken, and end. */
export const oncePerStack = <Started>(start: (stack: Stack) => Promise<Started>): typeof start => {
  const all = new WeakMap<Stack, Promise<Started>>();
  return (stack) => {
    const started = all.get(stack) ?? start(stack);
    all.set(stack, started);
    return started;
  };
};
