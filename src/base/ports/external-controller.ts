import type { Finding } from '../findings/finding.ts';
import type { KubeObject, ObjectCache, Permission, WriteRequest } from '../kube/objects.ts';
import type { ListRef, ObjectRef, ReadRef, ResourceKind } from '../kube/refs.ts';
import type { CommandName } from '../model/command.ts';
import type { ControllerStatus, ControllerStep } from '../model/controller.ts';
import type { ControllerRevision } from '../model/controller-note.ts';
import type { Ms, Result, VersionRole } from '../util/units.ts';

/**
 * A Flagger Canary or Argo Rollout, together with related objects such as Deployments or ReplicaSets. The related
 * objects were read after the Canary or Rollout.
 */
export interface ControllerSnapshot {
  readonly ref: ObjectRef;
  readonly object: KubeObject;
  readonly cache: ObjectCache;
}

export interface ControllerVersion {
  /** The Deployment or ReplicaSet that owns this version's pods, or null if there is none at the moment. */
  readonly owner: KubeObject | null;
  /** The value of the `{{deployment}}` placeholder in queries. `service` is the value of `{{service}}`. */
  readonly deployment: string;
  readonly service: string | null;
}

/**
 * The adapter for a controller that runs releases itself, such as Flagger or Argo Rollouts. Its methods are pure: they
 * take objects, and return facts or API requests.
 */
export interface ExternalController {
  readonly title: string;
  readonly kind: ResourceKind;
  /**
   * The RBAC permissions that are needed for the resources of Flagger or Argo Rollouts. The caller adds the permissions
   * for pods, and for the Deployment if that holds the pod template.
   */
  readonly permissions: readonly Permission[];
  /**
   * True if restoring stable's pod template aborts a release in progress. Otherwise Flagger or Argo Rollouts releases
   * that template like any other.
   */
  readonly abortsOnRevert: boolean;
  /** True if the controller accepts a new pod template while it is still promoting the previous one. */
  readonly startsWhilePromoting: boolean;
  /**
   * Returns true if this controller may manage an object of its kind. Devtron's fork of Argo Rollouts uses the same
   * `Rollout` kind. The first adapter that returns true is chosen, and the one for Argo Rollouts accepts every Rollout.
   */
  owns(object: KubeObject): boolean;
  /** Returns the object whose `spec.template` the controller releases. */
  getTemplateOwner(snapshot: ControllerSnapshot): ObjectRef;
  /**
   * Lists the Kubernetes objects, other than the one with the pod template, that this adapter's other methods need. It
   * is called again after each read, until it returns nothing new.
   */
  listReads(snapshot: ControllerSnapshot): readonly ReadRef[];
  /**
   * Returns the list requests, such as for Events or AnalysisRuns, whose results only add detail to a report. The
   * release continues if they fail, for example because RBAC forbids them.
   */
  listOptionalReads(snapshot: ControllerSnapshot): readonly ListRef[];
  /**
   * Returns the pre-flight findings for the Canary or Rollout. Errors prevent a release from starting, and warnings do
   * not.
   */
  checkCanStart(snapshot: ControllerSnapshot): readonly Finding[];
  listSteps(snapshot: ControllerSnapshot): readonly ControllerStep[];
  /** Returns how long Flagger or Argo Rollouts may take to notice a change. */
  minPollIntervalMs(snapshot: ControllerSnapshot): Ms;
  readVersions(snapshot: ControllerSnapshot): Readonly<Record<VersionRole, ControllerVersion>>;
  /** Returns the value of the `{{route}}` placeholder in queries. */
  getRoutePlaceholder(snapshot: ControllerSnapshot): string;
  readBaseline(snapshot: ControllerSnapshot): ControllerRevision['initialStatus'];
  /**
   * Returns true if the pod template seems to have a change that the controller's status does not show yet. The
   * controller will detect it at its next interval.
   */
  mayHaveMissed?(snapshot: ControllerSnapshot): boolean;
  /**
   * Returns the value of the pod template annotation that identifies a release of these images. `id` is unique to this
   * release. For Argo Rollouts, a formerly stable ReplicaSet with these images supplies its own value instead, or null
   * if it has no annotation.
   */
  buildRevisionAnnotation(
    snapshot: ControllerSnapshot,
    images: ControllerRevision['images'],
    id: string,
  ): string | null;
  /**
   * Reads the controller's status for this revision. A status that refers to another revision is never attributed to
   * this one. If the revision's `annotationValue` is null, pod templates are matched by their images alone.
   */
  read(snapshot: ControllerSnapshot, revision: ControllerRevision): ControllerStatus;
  /**
   * Returns the API requests, in order, that make Flagger or Argo Rollouts carry out a command. The list is empty if
   * the command is already in effect. Returns an error message if the controller cannot carry it out, or for `resume`
   * if the release is not paused.
   */
  planCommand(snapshot: ControllerSnapshot, command: CommandName): Result<readonly WriteRequest[], string>;
  /**
   * Returns the API requests that undo a command, such as a pause, in the spec of the Flagger Canary or Argo Rollout.
   * Otherwise the command would affect the next release.
   */
  undo(snapshot: ControllerSnapshot, command: CommandName): readonly WriteRequest[];
}
