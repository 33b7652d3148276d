// Runs whole releases in virtual time with the action from one source folder. Each worker is a process, because virtual
// time is process-wide.

import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { AUDIT_CHECKS, type AuditFault } from '../../audit/index.ts';
import { runAppScenario } from '../../sandbox/app/release.ts';
import { APP_SCENARIOS, EXPORTER_SCENARIOS } from '../../sandbox/app/scenarios.ts';
import { startVirtualTime } from '../../sandbox/virtual/index.ts';

const ALL_BUT_HARM = Object.fromEntries(
  AUDIT_CHECKS.filter((check) => check !== 'harm').map((check) => [check, 'the benchmark reports only harm']),
);

export interface BenchReleaseTask {
  readonly scenario: string;
  readonly seed: number;
}

export interface BenchReleaseOutcome extends BenchReleaseTask {
  readonly status: string;
  readonly reasonCode: string;
  readonly reason: string;
  /** The weight of the last step that started, in percent. */
  readonly weight: number;
  readonly seconds: number;
  readonly harmed: number;
  /** What the audit of harm found. It is empty unless a harmful version was promoted, and no limit is named. */
  readonly harmFaults: readonly string[];
  readonly hasHeadlineWarning: boolean;
  readonly summary: string;
}

const source = process.argv[2] ?? '';
// Version 1.0.0 has its entry points in src/action/, and commit 8f64e29 directly in src/.
const folder = ['front-ends/action', 'action'].map((path) => join(source, path)).find(existsSync) ?? source;
// That commit also asks for the proxy of every Service, which today's quick start does not grant.
const extraRbacRules =
  folder === source
    ? [{ apiGroups: [''], resources: ['services/proxy'], verbs: ['get'], namespaces: ['monitoring'] }]
    : [];
type EntryPoint = (actionProcess?: unknown) => Promise<void>;

/** Released versions export the entry points under the name of their file. */
const loadEntryPoint = async (file: string, name: string): Promise<EntryPoint> => {
  const module: Record<string, EntryPoint> = await import(pathToFileURL(join(folder, `${file}.ts`)).href);
  const entryPoint = module[name] ?? module[file];
  if (entryPoint === undefined) throw new Error(`${file}.ts in ${folder} does not export ${name}`);
  return entryPoint;
};
const runAction = await loadEntryPoint('program', 'runAction');
const startActionProcess = await loadEntryPoint('start', 'startActionProcess');
const virtual = await startVirtualTime(() => runAction(startActionProcess()));

process.on('message', async (task: BenchReleaseTask) => {
  const scenario = [...APP_SCENARIOS, ...EXPORTER_SCENARIOS].find(({ name }) => name === task.scenario);
  if (scenario === undefined) throw new Error(`no scenario ${task.scenario}`);
  await virtual.restart(task.seed);
  let harmFaults: readonly string[] = [];
  // A scenario's earlier release is audited first, so the faults of its own release remain.
  const keepFaults = (faults: readonly AuditFault[]): void => {
    harmFaults = faults.map(({ text }) => text);
  };
  const { run, seconds, harmed } = await virtual.during(() =>
    runAppScenario({ ...scenario, extraRbacRules }, task.seed, ALL_BUT_HARM, keepFaults),
  );
  if (run.outputs['result'] === undefined) throw new Error(`${task.scenario}, seed ${task.seed}:\n${run.stdout}`);
  const { status, reasonCode, reason, steps } = JSON.parse(run.outputs['result']);
  const weight = steps.at(-1)?.weight ?? 0;
  const outcome: BenchReleaseOutcome = {
    ...task,
    status,
    reasonCode,
    reason,
    weight,
    seconds,
    harmed,
    harmFaults,
    hasHeadlineWarning: /^.*⚠️/.test(run.summary),
    summary: run.summary,
  };
  process.send?.(outcome);
});
process.on('disconnect', () => process.exit());
process.send?.(null);
