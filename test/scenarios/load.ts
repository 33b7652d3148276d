// Reads the scenarios and the table of configuration errors. README.md describes both formats.
import { globSync, readFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { parse, parseAllDocuments } from 'yaml';
import { z } from 'zod';
import type { RuleId } from '../../src/base/findings/catalog/index.ts';
import { HARM_LIMITS } from '../audit/harm.ts';
import { AUDIT_CHECKS } from '../audit/index.ts';
import type { Json, KubeObject } from '../sandbox/cluster/objects.ts';
import { applySandboxMergePatch } from '../sandbox/cluster/patch.ts';

const stringListSchema = z.array(z.string()).default([]);
const stringMapSchema = z.record(z.string(), z.string()).default({});

/** The schema of a workflow step and of the output that it must produce. */
const STEP_SCHEMA = z.strictObject({
  /** The sentence that is used as the test's title. */
  scenario: z.string(),
  /** The real-world origin of the setup: a discussion thread, or the command that generates it. */
  source: z.string(),
  with: z.record(z.string(), z.coerce.string()).default({}),
  /** The files of the repository, by path. */
  files: stringMapSchema,
  /** The environment variables of the job. */
  env: stringMapSchema,
  /** The ids of all rules that are reported. Those in `setupRules` may be left out. */
  rules: stringListSchema,
  /** `shows` is data that must appear in the log, the annotations or the summary. `hides` is data that must not. */
  shows: stringListSchema,
  hides: stringListSchema,
});

const SCENARIO_SCHEMA = STEP_SCHEMA.extend({
  /** The keys of the bases.yaml entries that the scenario builds on. */
  base: stringListSchema,
  /** The target of user traffic, such as `httproute/web`. If unset, there is no traffic. */
  users: z.string().optional(),
  rps: z.number().default(50),
  /** Prometheus's `metric_relabel_configs`, which simulate the metric names of other frameworks. */
  relabel: z
    .array(
      z.strictObject({
        source_labels: z.array(z.string()).optional(),
        regex: z.string().optional(),
        target_label: z.string().optional(),
        replacement: z.string().optional(),
        action: z.enum(['replace', 'drop', 'labeldrop']).optional(),
      }),
    )
    .default([]),
  /** The `Authorization` header that Prometheus requires. If unset, it requires none. */
  login: z.string().optional(),
  /** The resource kinds that the cluster does not serve. */
  lacks: stringListSchema,
  /** The checks of the audit that cannot judge this scenario, each with the reason. */
  skipAudit: z.partialRecord(z.enum(AUDIT_CHECKS).exclude(['harm']), z.string()).default({}),
  /** The limit of canary analysis that lets this scenario promote a harmful version. */
  harmLimit: z.enum(HARM_LIMITS).optional(),
  /** The expected outcome, as `STATUS REASON-CODE`. */
  ends: z.string(),
  /** The expected subset of the `result` output. */
  result: z.record(z.string(), z.unknown()).default({}),
});

export interface ScenarioStep extends z.infer<typeof STEP_SCHEMA> {
  readonly name: string;
  /** The YAML file, relative to this folder. */
  readonly file: string;
  /** The rules that the shared test setup causes, and that `rules` therefore need not list. */
  readonly setupRules: readonly RuleId[];
}
export type ClusterScenario = ScenarioStep &
  z.infer<typeof SCENARIO_SCHEMA> & { readonly objects: readonly KubeObject[] };

interface ScenarioBase {
  readonly with?: ScenarioStep['with'];
  readonly object?: KubeObject;
}

const readScenarioFile = (file: string): string => readFileSync(join(import.meta.dirname, file), 'utf8');

const BASES: Readonly<Record<string, ScenarioBase>> = parse(readScenarioFile('bases.yaml'));

const getScenarioBase = (name: string): ScenarioBase => {
  const base = BASES[name];
  if (base === undefined) throw new Error(`bases.yaml has no ${name}`);
  return structuredClone(base);
};

/**
 * A document without `apiVersion` is a JSON merge patch for the base object of its kind. Any other document is an
 * additional object.
 */
const applyScenarioDocuments = (
  bases: readonly KubeObject[],
  documents: readonly KubeObject[],
): readonly KubeObject[] => {
  const objects = [...bases];
  for (const document of documents) {
    const index = bases.findIndex(({ kind }) => kind === document.kind);
    if (document.apiVersion !== undefined) objects.push(document);
    else if (index < 0) throw new Error(`a ${document.kind} has no apiVersion, and no base has that kind`);
    else objects[index] = applySandboxMergePatch(objects[index] as Json, document as Json) as KubeObject;
  }
  return objects;
};

/** A rule is tolerated only while the scenario leaves its cause to the shared setup. */
const listSetupRules = (
  step: Pick<ScenarioStep, 'with' | 'files'>,
  objects: readonly KubeObject[],
): readonly RuleId[] => {
  const rules: RuleId[] = [];
  // The default step lasts only 3 s.
  if (!('interval' in step.with)) rules.push('interval-short', 'metric-interval-too-long');
  // Only the base `auto-metrics` has metrics.
  if (!('metrics' in step.with) && !JSON.stringify(step.files).includes('metrics:'))
    rules.push('metrics-not-configured');
  // The base Deployments have no readiness probe.
  if (!JSON.stringify([objects, step.files, step.with]).includes('readinessProbe'))
    rules.push('readiness-probe-missing');
  return rules;
};

export const listScenarioFiles = (): readonly string[] =>
  globSync('*/**/*.yaml', { cwd: import.meta.dirname, exclude: ['config/*'] }).sort();

export const loadScenario = (file: string): ClusterScenario => {
  const [first, ...documents] = parseAllDocuments(readScenarioFile(file))
    .map((document): unknown => document.toJS())
    .filter((document) => document !== null);
  const scenario = SCENARIO_SCHEMA.parse(first);
  const bases = scenario.base.map(getScenarioBase);
  const step = { ...scenario, with: Object.assign({}, ...bases.map((base) => base.with), scenario.with) };
  const objects = applyScenarioDocuments(
    bases.flatMap(({ object }) => object ?? []),
    documents as KubeObject[],
  );
  return { ...step, name: basename(file, '.yaml'), file, objects, setupRules: listSetupRules(step, objects) };
};

/**
 * Loads the table of configuration errors. Each row starts from the inputs of the base `deployment`, and may override
 * them.
 */
export const loadConfigTable = (): readonly ScenarioStep[] => {
  const steps: ScenarioStep[] = [];
  for (const file of globSync('config/*.yaml', { cwd: import.meta.dirname }).sort()) {
    const rows = z.record(z.string(), STEP_SCHEMA).parse(parse(readScenarioFile(file)));
    for (const [name, row] of Object.entries(rows)) {
      const step = { ...row, with: { ...getScenarioBase('deployment').with, ...row.with } };
      steps.push({ ...step, name, file, setupRules: listSetupRules(step, []) });
    }
  }
  return steps;
};
