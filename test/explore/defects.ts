/** A deliberate bug, which is planted by replacing one piece of source text. */
export interface Defect {
  readonly name: string;
  readonly file: string;
  /** The text to replace, which must occur exactly once in the file. */
  readonly find: string;
  readonly put: string;
}

/**
 * Bugs in every part of the action that decides or acts. Each must violate an invariant, or the invariants are too
 * weak.
 */
export const DEFECTS: readonly Defect[] = [
  {
    name: 'the canary reads the old config',
    file: 'src/workloads/deployment/canary/copy.ts',
    find: 'target.application?.copies',
    put: '[]',
  },
  {
    name: 'followers are left behind',
    file: 'src/whole-release/tasks/steps.ts',
    find: '...(failure === undefined ? rest : [])',
    put: '...rest.slice(0, Number(failure))',
  },
  {
    name: 'a migration is not waited for',
    file: 'src/whole-release/tasks/migrations.ts',
    find: "    if (state === 'passed') {",
    put: "    if (state !== 'failed') {",
  },
  {
    name: 'Helm runs the hooks again',
    file: 'src/whole-release/tasks/helm.ts',
    find: 'helm.upgrade(runsHooks,',
    put: 'helm.upgrade(true,',
  },
  {
    name: 'a rollback deletes the new objects',
    file: 'src/whole-release/tasks/early-objects.ts',
    find: '      if (remaining.length === 0) return DONE;',
    put: `      for (const ref of remaining)
        await update(work, ref, (live) => live && { verb: 'delete', ref, contentType: 'application/json', body: { preconditions: { uid: live.metadata.uid } } });`,
  },
  {
    name: 'the judge is off',
    file: 'src/rollout/machine/metrics.ts',
    find: 'verdict: withSignals(rollout, spec, metric, withErrors) }',
    put: "verdict: { kind: 'pass', odds: byName.size, explanation: '' } }",
  },
  {
    name: 'load starts with the first weight',
    file: 'src/rollout/machine/phases/load.ts',
    find: 'applies: ({ plan }) => hasLoadStage(plan),',
    put: 'applies: () => false,',
  },
  {
    name: 'missing data passes',
    file: 'src/rollout/machine/step-gate.ts',
    find: "if (spec.onNoData === 'ignore') return [];\n      const why",
    put: 'if (state !== null) return [];\n      const why',
  },
  {
    name: 'weights are never verified',
    file: 'src/rollout/machine/phases/progressing.ts',
    find: '??\n      unverified(rollout, now),',
    put: '?? notWritten(rollout),',
  },
  {
    name: 'a weight is not held',
    file: 'src/rollout/machine/phases/progressing.ts',
    find: "if (left > 0) return 'the step interval';",
    put: '',
  },
  {
    name: 'all traffic goes to too few pods',
    file: 'src/rollout/machine/phases/promoting.ts',
    find: 'takesAll(rollout) &&\n      (canaryScalesItself(rollout)',
    put: 'rollout === null &&\n      (canaryScalesItself(rollout)',
  },
  {
    name: 'stable gets traffic before it is ready',
    file: 'src/rollout/machine/phases/promoting.ts',
    find: "if (observed === null) return 'the status of stable';",
    put: "return observed === null ? 'the status of stable' : null;",
  },
  {
    name: 'users stay on a canary without pods',
    file: 'src/rollout/machine/phases/failover.ts',
    find: "if (weight > 0 && canary === 0 && stable > 0) return 'without-canary';",
    put: '',
  },
  {
    name: 'an older push replaces a newer one',
    file: 'src/model/run-order.ts',
    find: "? 'deliberate' : 'late';",
    put: "? 'deliberate' : 'in-order';",
  },
  {
    name: 'a job steers the rollout of another run',
    file: 'src/model/run-order.ts',
    find: 'owner.order === undefined || after === 0) return false;',
    put: 'owner.order === undefined || after <= 0) return false;',
  },
  {
    name: 'the way back leaves the preview open',
    file: 'src/routers/base/preview/sibling.ts',
    find: '      ...closing(cache, target, guard, false),\n',
    put: '',
  },
  {
    name: 'the way back leaves the copies on',
    file: 'src/routers/base/mirror/router.ts',
    find: 'ended(rules, false)),',
    put: 'ended(rules.slice(0, 0), false)),',
  },
  {
    name: 'the route of the preview is never removed',
    file: 'src/routers/base/preview/sibling.ts',
    find: '      ...removal(cache, target, guard),\n      ...router.restore(',
    put: '      ...router.restore(',
  },
  {
    name: 'the route of the preview takes everybody',
    file: 'src/routers/base/preview/sibling.ts',
    find: 'const copy = dialect.copy(main, service, cohort);',
    put: "const copy = dialect.copy(main, service, { ...cohort, name: 'accept' });",
  },
  {
    name: 'what others change is overlooked',
    file: 'src/rollout/machine/failure.ts',
    find: '?? worldChanged(rollout))',
    put: ')',
  },
  {
    name: 'what others change between two looks is written over',
    file: 'src/rollout/reconciler/foreign-change.ts',
    find: 'if (isChanged !== true) return null;',
    put: 'if (isChanged !== null) return null;',
  },
  {
    name: 'the canary Service stays',
    file: 'src/rollout/machine/phases/cleaning.ts',
    find: 'applies: ({ plan }) => plan.target.canaryService !== null,',
    put: 'applies: () => false,',
  },
  {
    name: 'the way back stays open',
    file: 'src/rollout/reconciler/fencing.ts',
    find: 'if (object === null || markOn(object, wayBack) !== wayBack.value) return null;',
    put: 'if (object !== null) return null;',
  },
  {
    name: 'the state is not saved',
    file: 'src/rollout/reconciler/reconcile.ts',
    find: 'const saved = await store.save(rollout, AbortSignal.timeout(READ_DEADLINE_MS));',
    put: "const saved = { kind: 'saved', how: '', problem: { message: '' } };",
  },
  {
    name: 'the lock is not renewed',
    file: 'src/rollout/reconciler/lease.ts',
    find: 'const renewed = await store.renew(limit).catch(() => null);\n    if',
    put: "const renewed = { kind: 'saved', how: String(limit) };\n    if",
  },
  {
    name: 'commands are not heard',
    file: 'src/rollout/reconciler/reconcile.ts',
    find: 'of store.commands(signal)) heard(command);',
    put: 'of store.commands(signal)) String([command, heard]);',
  },
  {
    name: 'the lock of a living run is taken',
    file: 'src/rollout/state/lock.ts',
    find: 'while (watchedMs < LEASE_SECONDS * 1000) {',
    put: 'while (watchedMs < 0) {',
  },
  {
    name: 'the holder’s mark is not tested',
    file: 'src/routers/base/weighted/patch.ts',
    find: '[...identity, tokenTest(route, holder)]',
    put: 'identity',
  },
  {
    name: 'the way back is lost',
    file: 'src/routers/base/weighted/patch.ts',
    find: 'const operations = [...returned, ...gone];',
    put: 'const operations = [...returned, ...gone].slice(0, 0);',
  },
  {
    name: 'weights are put back wrong',
    file: 'src/routers/base/weighted/restore.ts',
    find: 'return [addAt(backend.weightAt, written)];',
    put: 'return [addAt(backend.weightAt, written + 1)];',
  },
  {
    name: 'failures are not counted',
    file: 'src/providers/prometheus/sample.ts',
    // The defect also drops the 5xx series of `requests`, which would otherwise still reveal the failures.
    find: 'requests: counted,\n      failures: toSeries(failures.value.series, replicaLabels),',
    put: 'requests: counted.filter(({ id }) => !/"5[0-9]{2}"/.test(id)),\n      failures: [],',
  },
  {
    name: 'secrets are not masked',
    file: 'src/action/runner/inputs.ts',
    find: "if (line !== '') print(",
    put: "if (line === '') print(",
  },
  {
    name: 'a cancel is not heard',
    file: 'src/action/runner/signals.ts',
    find: 'process.on(signal, handler);',
    put: 'process.on(signal, () => {});',
  },
  {
    name: 'the post step does nothing',
    file: 'src/action/program.ts',
    find: 'if (saved === null || saved.finished) return 0;',
    put: 'if (saved === null || saved !== null) return 0;',
  },
  {
    name: 'the commit status stays pending',
    file: 'src/github/status.ts',
    find: 'status: { state, description }, isLast });',
    put: "status: { state: 'pending', description }, isLast });",
  },
  {
    name: 'sticky clients are not pinned',
    file: 'src/rollout/machine/phases/stage-definition.ts',
    find: 'plan.target.sticky !== undefined &&',
    put: 'plan.target.sticky === null &&',
  },
];
