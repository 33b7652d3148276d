/** A deliberate bug, which is planted by replacing one piece of source text. */
export interface Defect {
  readonly name: string;
  readonly file: string;
  /** The text to replace, which must occur exactly once in the file. */
  readonly find: string;
  readonly put: string;
  /** Set if only a release of two services can show the defect. */
  readonly needsSecondService?: true;
}

/**
 * Bugs in every part of the action that decides or acts. Each must violate an invariant, or the invariants are too
 * weak.
 */
export const DEFECTS: readonly Defect[] = [
  {
    name: 'the canary reads the old config',
    file: 'src/core/workloads/deployment/canary/copy.ts',
    find: 'target.wholeRelease?.configCopies',
    put: '[]',
  },
  {
    name: 'a service goes on although another has failed',
    file: 'src/core/rollout/machine/group/transitions.ts',
    find: 'if (hasChanged(followers)) return followers;',
    put: '',
    needsSecondService: true,
  },
  {
    name: 'an eviction is blamed on the version',
    file: 'src/base/kube/pod-trouble.ts',
    find: "listPodTroubles(pods).some(({ blame }) => blame === 'version')",
    put: 'true',
  },
  {
    name: 'followers are left behind',
    file: 'src/releases/whole-release/tasks/steps.ts',
    find: 'if (failure !== undefined) return [recordTask];',
    put: 'return [recordTask];',
  },
  {
    name: 'a migration is not waited for',
    file: 'src/releases/whole-release/tasks/migrations.ts',
    find: "if (state === 'passed') {",
    put: "if (state !== 'failed') {",
  },
  {
    name: 'Helm runs the hooks again',
    file: 'src/releases/whole-release/tasks/helm.ts',
    find: 'helm.upgrade(runsHooks,',
    put: 'helm.upgrade(true,',
  },
  {
    name: 'a rollback deletes the new data',
    file: 'src/releases/whole-release/tasks/rejection.ts',
    find: 'if (keptRefs.includes(ref)) continue;',
    put: '',
  },
  {
    name: 'the analysis always passes',
    file: 'src/core/analysis/verdict/metric-verdict.ts',
    find: 'verdict: computeVerdict(rollout, spec, metric, comparison) }',
    put: "verdict: { kind: 'pass', evidenceScore: 1, explanation: '' } }",
  },
  {
    name: 'load starts with the first weight',
    file: 'src/core/rollout/machine/phases/load.ts',
    find: 'shouldRun: ({ plan }) => hasLoadStage(plan),',
    put: 'shouldRun: () => false,',
  },
  {
    name: 'missing data passes',
    file: 'src/core/rollout/machine/step-gate.ts',
    find: "if (onNoData === 'ignore' && !isBeyondThreshold(spec, state) && !isCanaryInDoubt(state)) return null;",
    put: 'return null;',
  },
  {
    name: 'weights are never verified',
    file: 'src/core/rollout/machine/phases/progressing.ts',
    find: 'if (isSplitByRouter(rollout)) return describeWeightWait(rollout, now);',
    put: 'if (isSplitByRouter(rollout)) return describeWriteWait(rollout);',
  },
  {
    name: 'a weight is not held',
    file: 'src/core/rollout/machine/phases/progressing.ts',
    find: "if (!isStepIntervalOver(rollout)) return 'the step interval';",
    put: '',
  },
  {
    name: 'all traffic goes to too few pods',
    file: 'src/core/rollout/machine/phases/promoting.ts',
    find: 'shouldCanaryTakeAllTraffic(rollout) &&\n      (hasCanaryAutoscaler(rollout)',
    put: 'rollout === null &&\n      (hasCanaryAutoscaler(rollout)',
  },
  {
    name: 'stable gets traffic before it is ready',
    file: 'src/core/rollout/machine/phases/promoting.ts',
    find: "if (observation === null) return 'the status of stable';",
    put: "return observation === null ? 'the status of stable' : null;",
  },
  {
    name: 'users stay on a canary without pods',
    file: 'src/core/rollout/machine/phases/failover.ts',
    find: "if (weight > 0 && canaryPods === 0 && stablePods > 0) return 'without-canary';",
    put: '',
  },
  {
    name: 'an older push replaces a newer one',
    file: 'src/base/model/run-order.ts',
    find: "? 'deliberate' : 'late';",
    put: "? 'deliberate' : 'in-order';",
  },
  {
    name: 'a job controls the rollout of another run',
    file: 'src/base/model/run-order.ts',
    find: 'owner.order === undefined || distance === 0) return false;',
    put: 'owner.order === undefined || distance <= 0) return false;',
  },
  {
    name: 'a rollback leaves the preview open',
    file: 'src/adapters/routers/base/preview/sibling.ts',
    find: '...planPreviewRollback(cache, target, guard, false),',
    put: '',
  },
  {
    name: 'a rollback leaves mirroring on',
    file: 'src/adapters/routers/base/mirror/router.ts',
    find: '.filter(({ share }) => share !== null && (isDeferred || share !== 0))',
    put: '.filter(({ share }) => share !== null && isDeferred)',
  },
  {
    name: 'the preview route is never removed',
    file: 'src/adapters/routers/base/preview/sibling.ts',
    find: '...planPreviewRemoval(cache, target, guard),\n      ...router.restore(',
    put: '...router.restore(',
  },
  {
    name: 'the preview route matches every request',
    file: 'src/adapters/routers/base/preview/sibling.ts',
    find: 'const content = adapter.buildPreviewRoute(userRoute, service, headerRouting);',
    put: "const content = adapter.buildPreviewRoute(userRoute, service, { ...headerRouting, name: 'accept' });",
  },
  {
    name: 'external changes are ignored',
    file: 'src/core/rollout/machine/failure.ts',
    find: 'checkExternalChanges(rollout);',
    put: 'null;',
  },
  {
    name: 'an external change between two polls is overwritten',
    file: 'src/core/rollout/reconciler/foreign-change.ts',
    find: 'if (isChanged !== true) return null;',
    put: 'if (isChanged !== null) return null;',
  },
  {
    name: 'the canary Service is never deleted',
    file: 'src/core/rollout/machine/phases/cleaning.ts',
    find: 'shouldRun: ({ plan }) => plan.target.canaryService !== null,',
    put: 'shouldRun: () => false,',
  },
  {
    name: 'the rollback token is never removed',
    file: 'src/core/rollout/reconciler/fencing.ts',
    find: 'if (object === null || readFencingToken(object, rollbackToken) !== rollbackToken.value) return null;',
    put: 'if (object !== null) return null;',
  },
  {
    name: 'the state is not saved',
    file: 'src/core/rollout/reconciler/run-effect.ts',
    find: 'const saved = await store.save(rollout, AbortSignal.timeout(READ_TIMEOUT_MS));',
    put: "const saved = { kind: 'saved' };",
  },
  {
    name: 'the lock is not renewed',
    file: 'src/core/rollout/reconciler/lease.ts',
    find: 'const renewal = await store.renew(callSignal).catch(() => null);',
    put: "const renewal = { kind: 'saved' };",
  },
  {
    name: 'commands are ignored',
    file: 'src/core/rollout/reconciler/reconcile.ts',
    find: 'of store.watchCommands(signal)) onCommand(command);',
    put: 'of store.watchCommands(signal)) String([command, onCommand]);',
  },
  {
    name: 'the lock of a live run is taken over',
    file: 'src/adapters/state/lock.ts',
    find: 'while (watchedMs < LEASE_SECONDS * 1000) {',
    put: 'while (watchedMs < 0) {',
  },
  {
    name: 'the fencing token of the lock holder is not tested',
    file: 'src/adapters/routers/base/weighted/patch.ts',
    find: ', buildFencingTokenTest(route.ref, holderToken));',
    put: ');',
  },
  {
    name: 'the rollback patch is empty',
    file: 'src/adapters/routers/base/weighted/patch.ts',
    find: 'const operations = [...stableOperations, ...canaryOperations];',
    put: 'const operations = [];',
  },
  {
    name: 'the wrong weights are restored',
    file: 'src/adapters/routers/base/weighted/restore.ts',
    find: 'return [JsonPatch.add(backend.weightPointer, written)];',
    put: 'return [JsonPatch.add(backend.weightPointer, written + 1)];',
  },
  {
    name: 'failures are not counted',
    file: 'src/adapters/providers/prometheus/sample.ts',
    // The defect also drops the 5xx series of `requests`, which would otherwise still reveal the failures.
    find: 'requests: requestSeries, failures: failureSeries',
    put: 'requests: requestSeries.filter(({ id }) => !/"5[0-9]{2}"/.test(id)), failures: []',
  },
  {
    name: 'secrets are not masked',
    file: 'src/front-ends/action/runner/inputs.ts',
    find: "if (line !== '') print(",
    put: "if (line === '') print(",
  },
  {
    name: 'a cancellation is ignored',
    file: 'src/front-ends/action/runner/signals.ts',
    find: 'process.on(signal, handler);',
    put: 'process.on(signal, () => {});',
  },
  {
    name: 'the post step does nothing',
    file: 'src/front-ends/action/program.ts',
    find: 'if (savedRun === null || savedRun.finished) return 0;',
    put: 'return 0;',
  },
  {
    name: 'the commit status stays pending',
    file: 'src/adapters/github/status.ts',
    find: 'status: { state, description },',
    put: "status: { state: 'pending', description },",
  },
  {
    name: '`until: verdict` promotes',
    file: 'src/core/rollout/machine/transitions.ts',
    find: 'if (!endsAtVerdict(rollout.plan)) return',
    put: 'if (rollout.plan) return',
  },
  {
    name: 'sticky clients are not pinned',
    file: 'src/core/rollout/machine/phases/stage-definition.ts',
    find: 'plan.target.sticky !== undefined &&',
    put: 'plan.target.sticky === null &&',
  },
];
