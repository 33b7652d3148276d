import { setTimeout as sleep } from 'node:timers/promises';
import { type KubeObject, numberAt, textAt } from '../../harness/json.ts';
import { collectionOf } from '../../harness/kinds.ts';
import type { Kube } from '../../harness/kube.ts';
import type { RouterCase } from './case.ts';

/** About as long as a controller takes to see a change and to answer. */
const REACTION_MS = 150;

export interface Player {
  /** Statuses written, and what went wrong. */
  played(): { readonly written: number; readonly refused: readonly string[] };
  stop(): void;
}

const NOBODY: Player = { played: () => ({ written: 0, refused: [] }), stop: () => {} };

/** Plays the controller's part of the objects' status, where the case knows it: once for each generation. */
export const startPlayer = async (kube: Kube, { plays, watched }: RouterCase, namespace: string): Promise<Player> => {
  if (plays === undefined) return NOBODY;
  const done = new Set<string>();
  const refused: string[] = [];
  let written = 0;
  const answer = async (path: string, status: unknown): Promise<void> => {
    await sleep(REACTION_MS);
    const type = 'application/merge-patch+json';
    const { status: code, body } = await kube.call('PATCH', `${path}/status?fieldValidation=Strict`, { status }, type);
    if (code < 300) written += 1;
    else if ((await kube.call('GET', path)).status === 200) refused.push(`${path}: ${code} ${textAt(body, 'message')}`);
  };
  const onObject = (kind: string) => (object: KubeObject, type: string) => {
    const { name, uid = '' } = object.metadata;
    const once = `${uid} ${numberAt(object, 'metadata', 'generation')}`;
    const status = type === 'DELETED' || done.has(once) ? null : plays(object);
    if (status === null) return;
    done.add(once);
    const path = `${collectionOf(kind, namespace)}/${name}`;
    answer(path, status).catch((error: unknown) => refused.push(`${path}: ${error}`));
  };
  const stops = await Promise.all(
    watched.map((kind) => kube.watch(collectionOf(kind, namespace), null, onObject(kind))),
  );
  return {
    played: () => ({ written, refused }),
    stop: () => {
      for (const stop of stops) stop();
    },
  };
};
