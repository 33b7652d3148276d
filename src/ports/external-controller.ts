import type {
  KubeObject,
  ListRef,
  ObjectRef,
  Permission,
  ReadRef,
  Request,
  ResourceKind,
  Seen,
} from '../kube/objects/objects.ts';
import type { CommandName } from '../rollout/model/command.ts';
import type { EngineStep, Standing } from '../rollout/model/external.ts';
import type { Revision } from '../rollout/model/external-note.ts';
import type { Finding } from '../rollout/model/reason.ts';
import type { Arm, Ms, Result } from '../util/units.ts';

/** The engine's object, and what was read after it. */
export interface EngineLook {
  readonly ref: ObjectRef;
  readonly object: KubeObject;
  readonly seen: Seen;
}

export interface EngineArm {
  /** The Deployment or ReplicaSet of its pods; null: there is none now. */
  readonly owner: KubeObject | null;
  /** For `{{deployment}}` and `{{service}}`. */
  readonly deployment: string;
  readonly service: string | null;
}

/** A controller that releases step by step by itself. Pure, like a router: objects in, facts and requests out. */
export interface Engine {
  readonly title: string;
  readonly kind: ResourceKind;
  /** For its own kinds. Those for pods, and for a Deployment that holds the template, are added. */
  readonly permissions: readonly Permission[];
  /** Whether stable's template, put back in the middle of a release, ends that. Otherwise it is released like any other. */
  readonly returnsToStable: boolean;
  /** Whether a new template may come while the one before is promoted. */
  readonly startsWhilePromoting: boolean;
  /** Whether an object of its kind is its own: a fork has the same kind. */
  owns(object: KubeObject): boolean;
  /** The object whose `spec.template` is released. */
  holder(look: EngineLook): ObjectRef;
  /** What the methods below need beside the holder; asked again with what was read, until nothing is new. */
  reads(look: EngineLook): readonly ReadRef[];
  /** Lists that only add words to a report, and may be forbidden. */
  details(look: EngineLook): readonly ListRef[];
  /** Reasons not to start. */
  obstacles(look: EngineLook): readonly Finding[];
  steps(look: EngineLook): readonly EngineStep[];
  /** How long it may need to notice a change. */
  paceMs(look: EngineLook): Ms;
  arms(look: EngineLook): Readonly<Record<Arm, EngineArm>>;
  /** For `{{route}}`. */
  route(look: EngineLook): string;
  baseline(look: EngineLook): Revision['baseline'];
  /** Whether the template seems to have a change that its next interval will find. The status does not show one yet. */
  mayHaveMissed?(look: EngineLook): boolean;
  /** The revision annotation for a template with these images. `id` is unique to this release. */
  markFor(look: EngineLook, images: Revision['images'], id: string): string | null;
  /** Never takes what the status says of another revision for this one's. */
  read(look: EngineLook, revision: Revision): Standing;
  /** Requests in order, [] when it is so already; or why the engine cannot, as a sentence. */
  steer(look: EngineLook, command: CommandName): Result<readonly Request[], string>;
  /** Takes back what a command left in the object's spec, so that it does not hold for the next release. */
  undo(look: EngineLook, command: CommandName): readonly Request[];
}
