// The properties that a stage of the rollout's state machine can have. Code that applies to a group of stages asks for
// a flag instead of listing their names. The properties are looked up by the stage's name, and are never saved.
import type { Observation } from './observation.ts';
import type { Plan, PlannedStep } from './plan.ts';
import type { Traffic, VerificationLevel } from './traffic.ts';

/** In a release of several Deployments, a member enters a section only when all members are ready for it. */
export type StageSection =
  | ('migrations' | 'canaryStart' | 'steps' | 'fullLoad' | 'commit' | 'stableUpdate' | 'trafficReturn')
  | ('helmHandover' | 'helmUpgrade' | 'canaryRemoval' | 'finish' | 'end');

/** The facts about a rollout from which a stage writes its log line. */
export interface StageStart {
  readonly plan: Plan;
  readonly plannedStep: PlannedStep | undefined;
  /** The part of the step's interval that has passed, in a trickle or before an interruption. */
  readonly heldMs: number;
  readonly desiredTraffic: Traffic;
  readonly verificationLevel: VerificationLevel | null;
  readonly hasHadTraffic: boolean;
  readonly observation: Observation | null;
  readonly skipsSteps: boolean;
  readonly isUndoing: boolean;
  /** The phrase for a weight of 100%, which depends on whether requests bypass the route. */
  readonly allTrafficText: string;
  readonly endOfStepsText: string;
  readonly recheckReason: string;
  readonly isControlDeployed: boolean;
  /** The latency of the updated stable, as a multiple of the canary's. */
  readonly stableSlowdown: number;
}

export interface StageProperties {
  /** A stage that also runs within a step, as `smoke` and `recheck` do, then belongs to that step's section. */
  readonly section: StageSection;
  /** Returns the log line for the start of the stage. If unset, the start is not logged. */
  readonly describe?: (start: StageStart) => string;
  /**
   * Whether the metrics are queried during the stage. Only with `analysed` can their verdicts, or pod restarts, fail
   * the rollout. The query for requests that bypass the route is sent even with `off`.
   */
  readonly metricsMode: 'off' | 'queried' | 'analysed';

  // Flags that describe the role of a stage in the rollout.

  /**
   * True if the stage starts a step by setting its weight. With `route: replicas`, that also starts the canary's pods.
   */
  readonly setsStepWeight?: true;
  /**
   * True if the stage holds a step's verified weight for the step's interval. The step's clock runs only in such a
   * stage.
   */
  readonly holdsStep?: true;
  /**
   * True if the stage comes after the last step, while automatic rollback is still possible. A rollout that is resumed
   * in such a stage counts requests from its last sample, instead of from the start of the stage.
   */
  readonly followsLastStep?: true;
  /** True if the stage analyses the canary with all traffic, while automatic rollback is still possible. */
  readonly isFullLoad?: true;
  /**
   * True if the new version has no traffic during the stage, to find the cause of a symptom. The verdicts do not change
   * in it.
   */
  readonly isRecheck?: true;
  /** True if the stage belongs to a control, which is a recheck in which the old version takes the canary's place. */
  readonly isControl?: true;
  /** True if the stage waits for new canary pods after a disruption. The analysis treats it as a recheck. */
  readonly awaitsReplacedPods?: true;
  /**
   * True if the stage ends automatic rollback, by removing the annotations that the rollback patch requires.
   * `Rollout.committedAt` shows whether that has happened.
   */
  readonly isPointOfNoReturn?: true;
  /** True if the stage gives the route and the autoscaler back to Helm, or runs Helm after that. */
  readonly isHelmHandover?: true;
  /**
   * True if, in a Helm release, the stage runs or prepares the upgrade. A cancellation then does not interrupt it.
   * Other releases ignore this flag.
   */
  readonly isPartOfHelmUpgrade?: true;
  /**
   * True if the stage waits to see which version stable runs, because the user's own deploy step may update stable
   * instead of the action. A halted promotion that may have to be undone also resumes at such a stage.
   */
  readonly awaitsUserDeploy?: true;
  /** True if the stage waits for stable to finish its rolling update to the new version. */
  readonly awaitsUpdatedStable?: true;
  /** True if the stage belongs to the return of traffic to stable, after stable was updated or reverted. */
  readonly isTrafficReturn?: true;
  /**
   * True if the stage is the first to shift traffic to the updated stable. Metrics may then still include the old
   * version's pods.
   */
  readonly isFirstTrafficReturn?: true;
  /** True if the stage moves all traffic to one version, because the other has no ready pods. */
  readonly isFailover?: true;
  /** True if the stage moves traffic back to the canary after a failed promotion, before the rollout halts. */
  readonly isFallbackToCanary?: true;
  /** True if the stage sends the rollback patch, which returns all traffic to stable. */
  readonly rollsBackTraffic?: true;
  /**
   * True if the stage runs after all traffic has moved to the version that will keep it. A promotion cannot be undone
   * from then on.
   */
  readonly isCleanup?: true;

  // Flags that control how a stage is entered and left.

  /**
   * True if the rollout enters the stage only when code jumps to it by name. The normal sequence of its phase's stages
   * skips it.
   */
  readonly isOutOfSequence?: true;
  /** True if the stage follows itself for as long as it applies. */
  readonly mayRepeat?: true;
  /** True if the stage keeps the previous stage's weight, together with the time at which that weight was verified. */
  readonly keepsVerifiedWeight?: true;
  /**
   * True if the metrics' counts from the previous weight do not carry over to the stage. A step that has already
   * started, and sets its weight again, keeps its counts.
   */
  readonly resetsStepCounts?: true;
  /**
   * True if the stage follows a step, and must not end while a metric looks worse for the canary than for stable. A
   * `promote` command lifts this block.
   */
  readonly blocksOnSuspectMetric?: true;
  /**
   * Whether a pause keeps the rollout from leaving this stage. `always`: in every case. `before-new-step`: only if the
   * step has not started yet. `below-all-traffic`: only if the canary does not have all traffic yet. If unset, the
   * stage ends as usual. The `preparing` phase ignores this flag, and always stops in its last stage.
   */
  readonly stopsIfPaused?: 'always' | 'before-new-step' | 'below-all-traffic';
  /**
   * The earlier stage that a resumed rollout goes back to if it was saved in this stage. This applies from the first
   * step until automatic rollback is no longer possible. With `route: replicas`, `shift` replaces `scale`. If unset,
   * the saved stage starts again.
   */
  readonly resumesAt?: 'scale' | 'capacity' | 'control-drain';
  /**
   * True if the stage may be interrupted to move all traffic to one version, because the other has lost its ready pods.
   * Such a stage waits for stable, which can take minutes.
   */
  readonly mayFailOver?: true;
  /** True if, in a release of several Deployments, the other members wait for the lead's write before their own. */
  readonly waitsForLeadWrite?: true;
  /** True if the canary starts to drain when the stage ends. */
  readonly precedesDrain?: true;

  // Flags that describe which state of the cluster a stage expects.

  /**
   * True if the rollout fails when the canary has user traffic but no ready pods or endpoints. With `route: replicas`,
   * that applies only during a step's interval.
   */
  readonly needsReadyCanary?: true;
  /**
   * True if a scale-down of stable does not fail the rollout during this stage, because the autoscaler's minimum may
   * not be raised yet. This applies only if stable has an autoscaler.
   */
  readonly precedesAutoscalerPin?: true;
  /**
   * True if the rollout fails in this stage of the `preparing` phase when the canary is deleted, or when the user's own
   * canary Deployment gets another image. Later phases check this in every stage, as long as automatic rollback is
   * possible.
   */
  readonly checksCanaryWhilePreparing?: true;
  /** True if the rollout fails when a poll shows that the route does not have the desired traffic split. */
  readonly needsUnchangedRoute?: true;
  /**
   * True if the route is restored again when a poll shows that the canary's backend has reappeared in it. That happens
   * at most once in a rollout.
   */
  readonly needsRestoredRoute?: true;
  /**
   * True if the stage sends its traffic split again when a poll shows that the route does not have it. Except in a
   * rollback, the canary must also have a ready pod.
   */
  readonly resendsRevertedSplit?: true;
  /**
   * Whether the stage scales the canary for the current step's weight or for all traffic. If a poll then shows too few
   * canary replicas for that traffic, the stage scales it again. If unset, the stage makes no such check.
   */
  readonly scalesCanaryFor?: 'step' | 'all-traffic';
  /**
   * True if the stage restores the autoscaler's `minReplicas`, and must first wait for any write in flight that raises
   * it. Otherwise that write could land after the restore.
   */
  readonly awaitsAutoscalerResize?: true;

  // Flags that control how a stage polls the cluster and queries metrics.

  /** True if every poll of the cluster during the stage also reads the pods. */
  readonly readsPods?: true;
  /**
   * True if the weight stays the same for long enough to measure `query` metrics, whose window must not span two
   * weights.
   */
  readonly hasConstantWeight?: true;
  /**
   * True if the stage ends as soon as a scrape brings the data that it waits for. Counters are then queried more often.
   */
  readonly awaitsScrape?: true;
  /**
   * True if the stage polls the cluster every 100 ms during its first second, to confirm a new weight early. Most
   * routers apply a weight within 100 ms, and slower polls would delay every weight change.
   */
  readonly pollsQuicklyAtStart?: true;
  /** True if the stage polls only as often as the budget of API requests allows, because no poll can end it sooner. */
  readonly pollsSlowly?: true;
  /**
   * True if, with `route: replicas`, every poll during the stage also reads the pods. The stage then shifts traffic by
   * scaling the canary.
   */
  readonly readsPodsIfSplitByPods?: true;

  // Flags that control how a stage appears in the log and in reports.

  /**
   * True if the stage is logged only at `debug` level, because it is bookkeeping or its result is logged a moment
   * later. If it is slow, it still appears in the log's periodic heartbeat line.
   */
  readonly logsAtDebugLevel?: true;
  /** True if the stage usually takes a while, so that its log line and the report give its deadline from the start. */
  readonly announcesDeadline?: true;
  /**
   * True if the log's periodic heartbeat line includes the metrics during the stage, because they describe the current
   * weight.
   */
  readonly logsMetricsInHeartbeat?: true;
  /**
   * True if the log omits its "Holding the weight" warning during the stage, when a metric starts to look worse for the
   * canary.
   */
  readonly omitsHoldWarning?: true;
  /** True if the stage waits for canary pods, and the log and the reports show why they fail to start. */
  readonly reportsCanaryStartErrors?: true;
  readonly isReportedAsStableUpdate?: true;
}

/** The name of a stage's property that is true or unset. */
export type StageFlag = {
  [Flag in keyof StageProperties]-?: NonNullable<StageProperties[Flag]> extends true ? Flag : never;
}[keyof StageProperties];
