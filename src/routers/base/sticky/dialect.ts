import type { Finding } from '../../../findings/finding.ts';
import type { Operation } from '../../../kube/objects/json-patch.ts';
import type { KubeObject, ObjectRef } from '../../../kube/objects/objects.ts';
import type { Target } from '../../../rollout/model/plan.ts';
import type { StickyCookie } from '../../../rollout/model/sticky.ts';
import type { Json } from '../../../util/units.ts';
import { routeFinding } from '../findings.ts';

export type Version = 'stable' | 'canary';

/** A route of a rollout with `sticky: true`. */
export interface StickyRoute {
  readonly ref: ObjectRef;
  readonly object: KubeObject;
  readonly target: Target;
  readonly cookie: StickyCookie;
  /** What `StickyDialect.original` returned before the first write. */
  readonly original: Json;
}

/** How one router keeps a client on a version. Pure. */
export interface StickyDialect {
  /** The route kinds that support it, for messages. */
  readonly kinds: string;
  /** Before the first write. */
  readonly check: (route: StickyRoute) => readonly Finding[];
  /** The object as the weights should see it: without added rules, and with all other indexes unchanged. */
  readonly hide?: (route: StickyRoute) => KubeObject;
  /** The user's value of a field that `write` replaces. */
  readonly original?: (route: StickyRoute) => Json;
  /** The versions that a cookie leads to, whatever the weights are. */
  readonly held: (route: StickyRoute) => readonly Version[];
  /** Whether every rule sets the cookie and follows it, for both versions. */
  readonly isPinned: (route: StickyRoute) => boolean;
  /** Starts or stops pinning; [] when it is so already. The weights are already written. */
  readonly write: (route: StickyRoute, pins: boolean) => readonly Operation[];
  /** What a rollback needs beside the weights. It stays valid whatever `write` does later, and tests its own positions. */
  readonly release: (route: StickyRoute) => readonly Operation[];
  /** Undoes `write`. */
  readonly remove: (route: StickyRoute) => readonly Operation[];
  /** The fields that `write` changes, as a plan shows them. */
  readonly fields: (route: StickyRoute) => readonly string[];
}

/** `why` is a clause. */
export const cannotStick = (route: Pick<StickyRoute, 'ref'>, why: string, advice: string): Finding =>
  routeFinding('sticky-route-unsupported', route, ` does not support \`sticky\`: ${why}`, advice);
