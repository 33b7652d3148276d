import type { Operation } from '../../../kube/objects/json-patch.ts';
import type { KubeObject } from '../../../kube/objects/objects.ts';
import type { BasisPoints } from '../../../util/units.ts';

/** A rule that leads to stable, and the copies of its requests that the canary gets. */
export interface MirroredRule {
  /** null: it has no entry of ours. */
  readonly share: BasisPoints | null;
  /** That our entry still is where it was found. */
  readonly identity: readonly Operation[];
  /** Puts the entry there, or changes its share. */
  readonly put: (share: BasisPoints) => readonly Operation[];
  readonly remove: readonly Operation[];
}

/** How one kind of route copies requests. Pure. */
export interface MirrorRules {
  /** Why it cannot; null: it can. */
  readonly cannot: (object: KubeObject, service: string) => string | null;
  readonly rules: (object: KubeObject, service: string, canaryService: string) => readonly MirroredRule[];
}
