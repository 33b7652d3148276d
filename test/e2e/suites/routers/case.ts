import type { Inputs } from '../../harness/action.ts';
import type { Json, KubeObject } from '../../harness/json.ts';
import { deployment, service } from '../../harness/objects.ts';
import type { Headers } from '../../harness/traffic.ts';
import type { Sender } from '../../stack/senders.ts';

/** One place of the user's objects that splits traffic, with the numbers that stand there. */
export interface Split {
  /** In words, the same at any weight: `spec.rules[0]`. */
  readonly place: string;
  readonly stable: number;
  readonly canary: number;
  /** Of everybody else in the same place, together. */
  readonly others: number;
}

/** Real users through a real data plane. */
export interface Plane {
  readonly needs: 'traefik' | 'istio' | 'contour';
  /** `headers`: of somebody who is not like the other users, where the data plane can tell. */
  readonly sender: (host: string, headers?: Headers) => Sender;
  /** 0 to 1: what the router can express of the weights asked for, where that differs. */
  readonly expressed?: (weights: readonly number[]) => readonly number[];
  /** The counter that shows when Prometheus has seen traffic; `http_requests_total` otherwise. */
  readonly metric?: string;
  /** The input `metrics`, where it is not that of HTTP. */
  readonly metrics?: string;
  /** Somebody else in the same place, who answers users with a version of its own: what it gets of all requests, 0 to 1. */
  readonly others?: { readonly version: string; readonly share: number };
}

/** What the suite must know about a router: objects and how to read them, told without the help of the adapter. */
export interface RouterCase {
  /** That of its row: for `--only`, and its namespace is `routers-NAME`. */
  readonly name: string;
  /** The input `route`. */
  readonly route: string;
  /** Everything in the namespace, in a realistic shape, with entries of others around. The Deployment is `checkout`. */
  readonly objects: (namespace: string) => readonly KubeObject[];
  /** Names of the kinds (test/e2e/harness/kinds.ts) whose objects say how traffic is split. */
  readonly watched: readonly string[];
  /** Of all objects of those kinds. An entry of the canary that is not there counts 0. */
  readonly splits: (objects: readonly KubeObject[]) => readonly Split[];
  /** Added to those of a short release. */
  readonly inputs?: Inputs;
  /** What the controller would write of an object as it is, where none runs here; null: nothing. */
  readonly plays?: (object: KubeObject) => Json | null;
  /** What the short form does with it: a release for each data plane, and a plan for each official schema; absent: nothing. */
  readonly short?: 'released' | 'planned';
  /** Its controllers make more than a status, and none runs here: its writes are only ever sent dry. */
  readonly isPlanned?: true;
  /** Its load balancer is given minutes after each write: the release is aborted at a weight. */
  readonly isSlow?: boolean;
  /** The share is a number of pods, which come one by one. */
  readonly unit?: 'pods';
  /** Absent: no data plane can run here. */
  readonly plane?: Plane;
}

export const STABLE = 'checkout';
export const CANARY = 'checkout-canary';

/** An object of any kind; the type of `spec` is only that it is JSON. */
export const objectOf = (
  apiVersion: string,
  kind: string,
  metadata: KubeObject['metadata'],
  fields: object,
): KubeObject => ({ apiVersion, kind, metadata, ...fields });

/** Deployment and Service, and the Services of two others that the routes lead to. */
export const shop = (namespace: string): readonly KubeObject[] => [
  deployment({ namespace, name: STABLE, version: '1.0' }),
  service(namespace, STABLE),
  service(namespace, 'search'),
  service(namespace, 'legacy'),
];

export const hostOf = (namespace: string): string => `${namespace}.example`;

interface Entry {
  readonly name: string;
  readonly weight: number;
}

/** A split of a list of entries by their names. */
export const splitOf = (
  place: string,
  entries: readonly Entry[],
  stable: string = STABLE,
  canary: string = CANARY,
): Split => {
  const sum = (belongs: (name: string) => boolean): number =>
    entries.filter(({ name }) => belongs(name)).reduce((total, { weight }) => total + weight, 0);
  return {
    place,
    stable: sum((name) => name === stable),
    canary: sum((name) => name === canary),
    others: sum((name) => name !== stable && name !== canary),
  };
};

/** Only those that lead to stable or canary. */
export const ours = (splits: readonly Split[]): readonly Split[] =>
  splits.filter(({ stable, canary }) => stable > 0 || canary > 0);
