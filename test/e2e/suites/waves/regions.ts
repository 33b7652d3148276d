import { spawn } from 'node:child_process';
import { once } from 'node:events';
import http from 'node:http';
import { join } from 'node:path';
import { json } from 'node:stream/consumers';
import { IN_NAMESPACE_ENV } from '../../stack/namespace.ts';
import type { RegionApi } from './region.ts';

export interface RunningRegion extends RegionApi {
  readonly name: string;
  stop(): Promise<unknown>;
}

/** Starts a region's stack, and resolves when its shop has traffic. `gitHubSocket` is the path of a Unix socket. */
export const startRegion = async (
  name: string,
  folder: string,
  gitHubSocket: string,
  seed: string,
): Promise<RunningRegion> => {
  const socketPath = join(folder, `${name}.sock`);
  const child = spawn(process.execPath, [join(import.meta.dirname, 'region.ts'), socketPath, gitHubSocket, seed], {
    stdio: ['pipe', 'pipe', 'inherit'],
    env: { ...process.env, [IN_NAMESPACE_ENV]: '' },
  });
  const exited = once(child, 'exit');
  await Promise.race([once(child.stdout, 'data'), exited]);
  if (child.exitCode !== null) throw new Error(`the stack of ${name} did not start`);
  const createApiCall =
    (path: `/${keyof RegionApi}`) =>
    async <Answer>(body: unknown): Promise<Answer> => {
      const request = http.request({ socketPath, path, method: 'POST', agent: false }).end(JSON.stringify(body));
      const [response] = await once(request, 'response');
      return (await json(response)) as Answer;
    };
  const stop = (): Promise<unknown> => {
    child.stdin.end();
    return exited;
  };
  return { name, run: createApiCall('/run'), cancel: createApiCall('/cancel'), facts: createApiCall('/facts'), stop };
};
