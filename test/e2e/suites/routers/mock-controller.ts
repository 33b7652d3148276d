import { setTimeout as sleep } from 'node:timers/promises';
import { getNumberAtPath, getStringAtPath, type KubeObject } from '../../harness/json.ts';
import { getCollectionPath } from '../../harness/kinds.ts';
import type { E2eKubeClient } from '../../harness/kube.ts';
import type { RouterCase } from './case.ts';

/** A real controller takes about this long to see a change and write its status. */
const CONTROLLER_DELAY_MS = 150;

export interface MockRouterController {
  /** Returns the number of statuses written, and the errors of those that failed. */
  statusWrites(): { readonly written: number; readonly refused: readonly string[] };
  stop(): void;
}

const NOOP_CONTROLLER: MockRouterController = { statusWrites: () => ({ written: 0, refused: [] }), stop: () => {} };

/**
 * Writes the status that the router's controller would write, once for each generation of an object. Does nothing if
 * the case defines no status.
 */
export const startMockRouterController = async (
  kube: E2eKubeClient,
  { mockStatus: buildStatus, watched }: RouterCase,
  namespace: string,
): Promise<MockRouterController> => {
  if (buildStatus === undefined) return NOOP_CONTROLLER;
  const handledGenerations = new Set<string>();
  const refused: string[] = [];
  let written = 0;
  const writeStatus = async (path: string, status: unknown): Promise<void> => {
    await sleep(CONTROLLER_DELAY_MS);
    const type = 'application/merge-patch+json';
    const { status: code, body } = await kube.call('PATCH', `${path}/status?fieldValidation=Strict`, { status }, type);
    if (code < 300) written += 1;
    else if ((await kube.call('GET', path)).status === 200)
      refused.push(`${path}: ${code} ${getStringAtPath(body, 'message')}`);
  };
  const onObject = (kind: string) => (object: KubeObject, type: string) => {
    const { name, uid = '' } = object.metadata;
    const generationKey = `${uid} ${getNumberAtPath(object, 'metadata', 'generation')}`;
    const status = type === 'DELETED' || handledGenerations.has(generationKey) ? null : buildStatus(object);
    if (status === null) return;
    handledGenerations.add(generationKey);
    const path = `${getCollectionPath(kind, namespace)}/${name}`;
    writeStatus(path, status).catch((error: unknown) => refused.push(`${path}: ${error}`));
  };
  const stops = await Promise.all(
    watched.map((kind) => kube.watch(getCollectionPath(kind, namespace), null, onObject(kind))),
  );
  return {
    statusWrites: () => ({ written, refused }),
    stop: () => {
      for (const stop of stops) stop();
    },
  };
};
