import type { Finding } from '../findings/finding.ts';
import type { KubeObject, ListRef, ObjectCache, Permission, ResourceKind } from '../kube/objects/objects.ts';
import type { ServiceHost } from '../kube/objects/service-host.ts';
import type { Plan, Target } from '../rollout/model/plan.ts';
import type { Spec } from '../rollout/model/spec.ts';
import type { TrafficRouter } from './traffic-router.ts';

/** A kind of object by which users may come to a Service, in a version that the cluster serves. */
export interface PathKind {
  readonly type: ResourceKind;
  /** The router that knows the kind: several may know one. */
  readonly router: string;
  /** What a user writes for it before the slash of `route`. null: it is never split. */
  readonly word: string | null;
  readonly leadsTo: TrafficRouter['leadsTo'];
  readonly joined?: TrafficRouter['joined'];
  /** Whether the router would take the object for a route to the Service. */
  readonly splits: (object: KubeObject, service: ServiceHost) => boolean;
}

/** What is known when checks are looked for: everything is found, and nothing is written. */
export interface Situation {
  readonly spec: Spec;
  readonly target: Target;
  /** null: none could be made; what needs it is reported next time. */
  readonly plan: Plan | null;
  /** What the router writes, by `refKey` of the route, as `TrafficRouter.fields` names it. */
  readonly fields: Readonly<Record<string, readonly string[]>>;
  /** Every kind of route that a router knows and the cluster serves. */
  readonly paths: readonly PathKind[];
}

/**
 * Something that is usually in a cluster, and in the way of a rollout. Pure, like a router. Its lists are read one by one: a
 * kind that is not served is an empty list, and one that may not be read is reported as not checked and is no key of `seen.lists`.
 */
export interface ClusterRule {
  /** kebab-case; one word per check, as the e2e suite `clusters` names it too. */
  readonly name: string;
  /** Whether it is looked for where something else than a Deployment is released, too. */
  readonly ofAll?: true;
  /** Whether its errors hold with any route: they are told beside an earlier refusal too, when there is no plan and no router. */
  readonly withoutRoute?: true;
  /** Lists in the namespace, or with the namespace `''` of the whole cluster. Beside what workload and router read, which is `seen`. */
  readonly reads: (situation: Situation, seen: ObjectCache) => readonly ListRef[];
  /** Lists that few may read: where one is no key of `seen.lists`, `find` tells it. */
  readonly optional?: (situation: Situation, seen: ObjectCache) => readonly ListRef[];
  /** For the Role: all of them `optional`, because what cannot be read is reported. */
  readonly permissions: readonly Permission[];
  /** Errors that may be allowed carry `allow`. `seen` has what was read for all checks, the router's and the workload's too. */
  readonly find: (situation: Situation, seen: ObjectCache) => readonly Finding[];
}
