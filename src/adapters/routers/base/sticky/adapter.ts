import type { ReportFinding } from '../../../../base/findings/finding.ts';
import type { PatchOperation } from '../../../../base/kube/json-patch.ts';
import type { KubeObject } from '../../../../base/kube/objects.ts';
import type { ObjectRef } from '../../../../base/kube/refs.ts';
import type { StickyCookie } from '../../../../base/model/sticky.ts';
import type { Target } from '../../../../base/model/target.ts';
import type { Json } from '../../../../base/util/units.ts';
import { aboutRoute } from '../findings.ts';

export type StickyVersion = 'stable' | 'canary';

/** A route of a rollout that has `sticky: true`, together with the cookie that pins clients to a version. */
export interface StickyRoute {
  readonly ref: ObjectRef;
  readonly object: KubeObject;
  readonly target: Target;
  readonly cookie: StickyCookie;
  /** The value that `StickyAdapter.recordOriginal` returned before the first write. */
  readonly original: Json;
  /** The round that `buildPinningPatch` sets. A cookie for stable from another round must not pin its client. */
  readonly cookieGeneration?: number | undefined;
}

/** Returns the text that makes a cookie's name or value specific to the route's round. */
export const getStickyRoundSuffix = ({ cookieGeneration }: Pick<StickyRoute, 'cookieGeneration'>): string =>
  cookieGeneration === undefined ? '' : `-r${cookieGeneration}`;

/** Describes how one router pins a client to stable or the canary with a cookie. Its functions are pure. */
export interface StickyAdapter {
  /** The route kinds that support sticky sessions, as text for messages. */
  readonly kindsDescription: string;
  /** Checks that the route supports sticky sessions, before the first write. */
  readonly check: (route: StickyRoute, report: ReportFinding) => void;
  /**
   * Returns the route without the added rules that match the sticky session cookie. The code that sets weights must not
   * see them. All other rules keep their indexes.
   */
  readonly withoutCookieRules?: (route: StickyRoute) => KubeObject;
  /** Returns the user's original value of a field that `buildPinningPatch` replaces. */
  readonly recordOriginal?: (route: StickyRoute) => Json;
  /** Lists the versions to which a cookie currently pins clients, regardless of the weights. */
  readonly listPinnedVersions: (route: StickyRoute) => readonly StickyVersion[];
  /** Returns true if every rule sets the cookie and routes by it, for both versions. */
  readonly isPinned: (route: StickyRoute) => boolean;
  /**
   * Builds the operations that start or stop pinning clients, or none if nothing has to change. The route already has
   * its new weights.
   */
  readonly buildPinningPatch: (route: StickyRoute, shouldPin: boolean) => readonly PatchOperation[];
  /**
   * Builds the operations that unpin clients from the canary in a rollback. The operations must stay valid after any
   * later `buildPinningPatch`, and must test the list positions that they rely on.
   */
  readonly unpinClients: (route: StickyRoute) => readonly PatchOperation[];
  /** Builds the operations that remove all sticky session settings that `buildPinningPatch` added. */
  readonly remove: (route: StickyRoute) => readonly PatchOperation[];
  /** Lists the fields that `buildPinningPatch` changes, for display in a plan. */
  readonly listWrittenFields: (route: StickyRoute) => readonly string[];
}

/** Reports a route that does not support sticky sessions. `reason` completes the message after a colon. */
export const reportStickyUnsupported = (
  route: Pick<StickyRoute, 'ref'>,
  reason: string,
  advice: string,
  report: ReportFinding,
): void =>
  report('sticky-route-unsupported', { ...aboutRoute(route, ` does not support \`sticky\`: ${reason}`), advice });
