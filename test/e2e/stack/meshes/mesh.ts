import fs from 'node:fs';
import { join } from 'node:path';
import { waitForCrds } from '../established.ts';
import { BIN, getManifestsFolder } from '../settings.ts';
import type { Stack } from '../stack.ts';

/** A data plane that runs in addition to Traefik. */
export interface MeshDataPlane {
  /** The plain HTTP URL for the mesh's own route kind. */
  readonly gatewayUrl: string;
  /** The URL of the proxy's metrics, in Prometheus format. */
  readonly metricsUrl: string;
}

/** The maximum time for a mesh process to become ready, even on a busy machine. */
export const MESH_START_TIMEOUT_MS = 60_000;

export const buildLoopbackUrl = (port: number, path = ''): string => `http://127.0.0.1:${port}${path}`;

export const isLoopbackEndpointOk = async (port: number, path: string): Promise<boolean> =>
  (await fetch(buildLoopbackUrl(port, path))).ok;

/** Applies the CRDs in a manifests folder, and waits until they are established. */
export const installCrdFolder = async ({ kubectl }: Stack, name: string): Promise<void> => {
  const definitions = ['-f', getManifestsFolder(name)];
  await kubectl(['apply', '--server-side', ...definitions]);
  await waitForCrds(kubectl);
};

export const applyStackObjects = async ({ kubectl }: Stack, items: readonly object[]): Promise<void> => {
  const list = { apiVersion: 'v1', kind: 'List', items };
  await kubectl(['apply', '--server-side', '--field-manager=stack', '-f', '-'], JSON.stringify(list));
};

/** Writes a config file into the stack's folder as JSON, which is also valid YAML. Returns its path. */
export const writeStackConfigFile = ({ folders }: Stack, name: string, content: object): string => {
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
    '--disable-hot-restart', // Otherwise two Envoys would use the same shared memory.
    ...flags,
  ]);

/** Suites share a stack, and a second control plane would find its ports taken and exit. */
export const memoizePerStack = <Started>(start: (stack: Stack) => Promise<Started>): typeof start => {
  const startedByStack = new WeakMap<Stack, Promise<Started>>();
  return (stack) => {
    const started = startedByStack.get(stack) ?? start(stack);
    startedByStack.set(stack, started);
    return started;
  };
};
