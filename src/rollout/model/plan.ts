import type { ObjectRef } from '../../kube/objects/objects.ts';
import type { BasisPoints, Json, Ms } from '../../util/units.ts';
import type { PlannedWorkflow, SmokeCheck } from './checks.ts';
import type { PlannedController } from './external.ts';
import type { RunAttempt } from './run-order.ts';
import type { ClusterOptionsSpec, MetricSpec, RolloutPolicy, WatchdogSpec } from './spec.ts';
import type { Capabilities, Cohort } from './traffic.ts';

/** The names and labels of everything a rollout touches. Made once, before the first write, and kept in the state. */
export interface Target {
  readonly rolloutId: string;
  readonly namespace: string;
  readonly deployment: string;
  readonly canaryDeployment: string;
  /** null for queue workers. */
  readonly service: string | null;
  /** null when the router needs none (`replicas`, queue workers). */
  readonly canaryService: string | null;
  /** The Service has the pods of others too, and routes tell them apart. Absent: it is stable's alone. */
  readonly subsets?: Subsets;
  /** The adapter, and the user's objects that it writes; none for `replicas`. */
  readonly router: string;
  readonly routes: readonly ObjectRef[];
  /** Objects that the router makes itself and removes again, in the rollout's namespace; absent: none. */
  readonly made?: readonly ObjectRef[];
  /** Who gets the new version from before the first weight on; absent: nobody. */
  readonly preview?: PreviewTarget;
  /** The canary gets copies of requests before it has users. Absent: it does not. */
  readonly mirrors?: true;
  /** Labels of canary pods that differ from stable's, with the canary's value. */
  readonly relabel: Readonly<Record<string, string>>;
  /** As `Pair.arms`, where `relabel` has a label that stable's pods lack; absent: its values tell. */
  readonly arms?: string;
  readonly images: readonly ContainerImage[];
  /** The whole pod template of the new version, as stable will have it; null: stable's own, with the images. */
  readonly template: Json | null;
  /** `manifestHash` of the manifest that the template is from; absent: it is from none. */
  readonly manifest?: string;
  /** Copies of the user's objects for the canary's pods: created before them, removed after them. */
  readonly companions: readonly CopiedResource[];
  /** What scales stable, and is held for the time of the rollout; null: nothing does. */
  readonly autoscaler: Autoscaler | null;
  /** Stable's autoscaler where its minimum needs no hold at the start. It gets one when the load grows. */
  readonly hpa?: { readonly ref: ObjectRef; readonly minimum: number | null };
  /** The canary Deployment is the user's own, and is given back; null: it is made and removed. */
  readonly pair: Pair | null;
  /** The canary is the next stable: nothing is updated, and no traffic returns. Absent: stable is a Deployment that is updated. */
  readonly succeeds?: RevisionStrategy;
  /** Run URL and commit, as annotations of what is created. */
  readonly annotations: Readonly<Record<string, string>>;
}

/** Of a Service, by name. One that is in neither list has the pods of stable and of others. */
export interface Subsets {
  readonly own: readonly string[];
  readonly foreign: readonly string[];
  /** What tells stable's pods from the others of the Service. */
  readonly labels: Readonly<Record<string, string>>;
}

/** The new version for those who ask for it, beside the users that the weight sends. */
export interface PreviewTarget {
  readonly cohort: Cohort;
  /** A pod that answers nobody else, so that nothing they send counts as evidence. null: the canary's pods answer them. */
  readonly own: PreviewPod | null;
  /** They are chosen users, who have the canary for one step. Absent: testers, from the start to the end. */
  readonly match?: true;
  /** Where users reach the route, `shop.example/pay`, for a line to try; absent: it does not say. */
  readonly address?: string;
}

export interface PreviewPod {
  readonly deployment: string;
  readonly service: string;
  /** As that of the target, with values of its own. */
  readonly relabel: Readonly<Record<string, string>>;
}

/** `body`: the object to create, without the fencing marks. */
export interface CopiedResource {
  readonly ref: ObjectRef;
  readonly body: Json;
}

/** The fields of an autoscaler that the rollout holds, as JSON Pointers, with what they were and what they are held at; null: absent. */
export interface Autoscaler {
  readonly ref: ObjectRef;
  readonly fields: readonly {
    readonly path: string;
    readonly was: Json;
    readonly held: Json;
    /** Lower values that were held before the load grew. One of them stands until the next is written. */
    readonly earlier?: readonly number[];
  }[];
}

/** What is released keeps its versions side by side, and makes the pods of each itself. */
export interface RevisionStrategy {
  /** The adapter that the plan is for, by its name. */
  readonly workload: string;
  /** What users call what they deploy, for sentences. */
  readonly title: string;
  /** The version that is stable, by its name. */
  readonly stable: string;
  /** What was deployed before the rollout: the way back deploys it again. */
  readonly before: Json;
  /** What is deployed as the canary. */
  readonly released: Json;
}

/** The canary Deployment as it was found. */
export interface Pair {
  readonly replicas: number;
  /** Of the containers that are released. */
  readonly images: readonly ContainerImage[];
  /** A label selector that lists the pods of both arms, `app=checkout`; '': all of the namespace have to be looked at. */
  readonly arms: string;
}

export interface ContainerImage {
  readonly container: string;
  readonly image: string;
}

export interface PlannedStep {
  /** What the user asked for, and what the router can express. */
  readonly asked: BasisPoints;
  readonly weight: BasisPoints;
  readonly intervalMs: Ms;
  /** Canary pods while this step runs. */
  readonly canaryReplicas: number;
  /** It does not end before somebody approves. */
  readonly approval: boolean;
  /** Of so many requests the canary gets copies; absent: of none. */
  readonly mirror?: BasisPoints;
  /** The cohort has the canary, and nobody else. */
  readonly match?: true;
}

export interface Run extends RunAttempt {
  readonly id: string;
  readonly url: string | null;
  readonly commit: string | null;
  readonly repository: string | null;
  readonly actor: string | null;
  /** Comments on this pull request, and on no other, may steer the rollout. */
  readonly pullRequest: number | null;
  /** What reports call the cluster, whichever run writes them; absent: it has no name. */
  readonly cluster?: string;
  /** All clusters of the release, wave by wave; absent: this one reports by itself. */
  readonly clusters?: readonly (readonly string[])[];
  readonly environment?: string;
  /** Whichever run ends it tells GitHub what runs then. */
  readonly isRecorded?: true;
}

/** Everything a rollout will do, as a value: printable, comparable, sent dry, saved. */
export interface Plan {
  /** Who carries it out; absent: this action. */
  readonly engine?: PlannedController;
  readonly target: Target;
  readonly run: Run;
  readonly abilities: Capabilities;
  readonly steps: readonly PlannedStep[];
  readonly metrics: readonly MetricSpec[];
  readonly fromImages: readonly ContainerImage[];
  /** Stable's replicas at the start: it never runs fewer while it is the way back. */
  readonly stableReplicas: number;
  /** Hash of stable's pod template at the start, without the markers of restarts: a difference means that somebody changed it. */
  readonly stableTemplate: string;
  /** uid by `refKey` of every existing object that is written. */
  readonly uids: Readonly<Record<string, string>>;
  /** What the router must put back, in its own form. */
  readonly original: Json;
  readonly timings: Timings;
  readonly judgement: PlannedAnalysis;
  readonly conduct: RolloutPolicy;
  readonly watchdog: WatchdogSpec | null;
  readonly promoteAt: ClusterOptionsSpec['promoteAt'];
  /** Other ways to stable's pods, which the route does not split: `Ingress shop/checkout`. */
  readonly beside: readonly string[];
  /** Absent: `scrape` says whether pods are read, or nothing is counted. */
  readonly ahead?: DirectScrape;
  /** What the canary is asked before it gets users, and at each weight; absent: nothing. */
  readonly smoke?: readonly PlannedCheck[];
  /** Workflows that have to pass before it gets users, and most at each weight; absent: none. */
  readonly workflows?: readonly PlannedWorkflow[];
}

/** The metrics for which pods are read beside the store, unasked. `how`: where, or why for none; a clause. */
export interface DirectScrape {
  readonly metrics: readonly string[];
  readonly how: string;
}

export interface PlannedCheck extends SmokeCheck {
  readonly port: string;
  readonly scheme: 'http' | 'https';
}

/** How evidence becomes a verdict; fixed before the first request, as its guarantee demands. */
export interface PlannedAnalysis {
  /** Roll back, and hold the weight, when it is so many times likelier that the canary is worse. */
  readonly rollbackOdds: number;
  readonly holdOdds: number;
  readonly minFailures: number;
  readonly minRequests: number;
  /** A step with too little traffic for `minRequests` moves on, and the last step needs them in total. Absent: each step waits. */
  readonly carriesOver?: true;
  readonly requireEvidence: number | null;
  readonly ignoreFirstMs: Ms;
  readonly mode: 'decide' | 'dry-run';
  /** Restarts and failing probes; absent: an earlier release made the plan, and they are not looked at. */
  readonly pods?: 'decide' | 'dry-run';
  /** By metric, of those judged on evidence. */
  readonly metrics: Readonly<Record<string, Calibration>>;
}

export interface Calibration {
  /** Failures come in clumps of about so many: evidence is divided by it. At least 1. */
  readonly phi: number;
  /** The canary may fail so many times as often. */
  readonly tolerance: number;
  /** Latency: the bounds that are judged, rising, the SLO's first where there is one. Counted: []. */
  readonly bounds: readonly number[];
  /** Its part of the evidence of all metrics that decide. */
  readonly part: number;
  /** What stable's history showed; null: there was none. */
  readonly history: History | null;
  /** It was too short: `phi` is the least, and more is learnt while the steps run. */
  readonly learns?: true;
}

export interface History {
  readonly ms: Ms;
  readonly requestsPerSecond: number;
  /** 0 to 1. */
  readonly failureRatio: number;
}

export interface Timings {
  readonly timeoutMs: Ms;
  readonly readyMs: Ms;
  readonly drainMs: Ms;
  readonly noDataMs: Ms;
  /** How long a weight may take to be confirmed. */
  readonly verifyMs: Ms;
  readonly settleMs: Ms;
  /** How long a new route entry must stand before the first weight, where somebody may revert it. At least `settleMs`. */
  readonly standMs: Ms;
  /** Time between two looks at the cluster while a weight is held: what the request budget allows. */
  readonly observeMs: Ms;
  /** Time between two points of a counter. */
  readonly counterMs: Ms;
  /** Time between two samples of counted metrics. */
  readonly sampleMs: Ms;
  /** Four scrapes: no query looks at a shorter window, and none is sent before it is that long. */
  readonly minWindowMs: Ms;
  /** How long each step of the traffic's return to stable is judged. */
  readonly returnMs: Ms;
}
