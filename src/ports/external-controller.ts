import type { Finding } from '../findings/finding.ts';
import type {
  KubeObject,
  ListRef,
  ObjectCache,
  ObjectRef,
  Permission,
  ReadRef,
  Request,
  ResourceKind,
} from '../kube/objects/objects.ts';
import type { CommandName } from '../rollout/model/command.ts';
import type { ControllerStatus, ControllerStep } from '../rollout/model/external.ts';
import type { Revision } from '../rollout/model/external-note.ts';
import type { Arm, Ms, Result } from '../util/units.ts';

/** The controller's object, and what was read after it. */
export interface ControllerSnapshot {
  readonly ref: ObjectRef;
  readonly object: KubeObject;
  readonly seen: ObjectCache;
}

export interface ControllerArm {
  /** The Deployment or ReplicaSet of its pods; null: there is none now. */
  readonly owner: KubeObject | null;
  /** For `{{deployment}}` and `{{service}}`. */
  readonly deployment: string;
  readonly service: string | null;
}

/** A controller that releases step by step by itself. Pure, like a router: objects in, facts and requests out. */
export interface ExternalController {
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
  holder(snapshot: ControllerSnapshot): ObjectRef;
  /** What the methods below need beside the holder; asked again with what was read, until nothing is new. */
  reads(snapshot: ControllerSnapshot): readonly ReadRef[];
  /** Lists that only add words to a report, and may be forbidden. */
  details(snapshot: ControllerSnapshot): readonly ListRef[];
  /** Reasons not to start. */
  obstacles(snapshot: ControllerSnapshot): readonly Finding[];
  steps(snapshot: ControllerSnapshot): readonly ControllerStep[];
  /** How long it may need to notice a change. */
  paceMs(snapshot: ControllerSnapshot): Ms;
  arms(snapshot: ControllerSnapshot): Readonly<Record<Arm, ControllerArm>>;
  /** For `{{route}}`. */
  route(snapshot: ControllerSnapshot): string;
  baseline(snapshot: ControllerSnapshot): Revision['baseline'];
  /** Whether the template seems to have a change that its next interval will find. The status does not show one yet. */
  mayHaveMissed?(snapshot: ControllerSnapshot): boolean;
  /** The revision annotation for a template with these images. `id` is unique to this release. */
  markFor(snapshot: ControllerSnapshot, images: Revision['images'], id: string): string | null;
  /** Never takes what the status says of another revision for this one's. */
  read(snapshot: ControllerSnapshot, revision: Revision): ControllerStatus;
  /** Requests in order, [] when it is so already; or why the controller cannot, as a sentence. */
  steer(snapshot: ControllerSnapshot, command: CommandName): Result<readonly Request[], string>;
  /** Takes back what a command left in the object's spec, so that it does not hold for the next release. */
  undo(snapshot: ControllerSnapshot, command: CommandName): readonly Request[];
}
