// Reads the scenarios and the table of configuration errors. README.md describes both formats.
import { globSync, readFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { parse, parseAllDocuments } from 'yaml';
import { z } from 'zod';
import type { Json, KubeObject } from '../sandbox/cluster/objects.ts';
import { mergePatch } from '../sandbox/cluster/patch.ts';

const texts = z.array(z.string()).default([]);
const variables = z.record(z.string(), z.string()).default({});

/** A workflow step, and what it must report. */
const STEP = z.strictObject({
  /** The sentence that names the test. */
  scenario: z.string(),
  /** Where people have it: a thread, or the command that makes it. */
  source: z.string(),
  with: z.record(z.string(), z.coerce.string()).default({}),
  /** Files of the repository. */
  files: variables,
  /** Variables of the job. */
  env: variables,
  /** Rule ids that must be reported. */
  rules: texts,
  /** All rule ids that are reported. */
  'only-rules': z.array(z.string()).optional(),
  /** Data that must appear in the log, the annotations or the summary, and data that must not. */
  shows: texts,
  hides: texts,
});

const SCENARIO = STEP.extend({
  /** Keys of bases.yaml. */
  base: texts,
  /** What they call, as `httproute/web`; nobody when absent. */
  users: z.string().optional(),
  rps: z.number().default(50),
  /** `metric_relabel_configs` of Prometheus: other frameworks have other names. */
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
  /** What Prometheus wants in the header `Authorization`; absent: nothing. */
  login: z.string().optional(),
  /** Kinds that the cluster does not know. */
  lacks: texts,
  /** `STATUS REASON-CODE`. */
  ends: z.string(),
  /** A part of the output `result`. */
  result: z.record(z.string(), z.unknown()).default({}),
});

export type Step = z.infer<typeof STEP> & { readonly name: string };
export type Scenario = Step & z.infer<typeof SCENARIO> & { readonly objects: readonly KubeObject[] };

interface Base {
  readonly with?: Step['with'];
  readonly object?: KubeObject;
}

const textOf = (file: string): string => readFileSync(join(import.meta.dirname, file), 'utf8');

const BASES: Readonly<Record<string, Base>> = parse(textOf('bases.yaml'));

const baseOf = (name: string): Base => {
  const base = BASES[name];
  if (base === undefined) throw new Error(`bases.yaml has no ${name}`);
  return structuredClone(base);
};

/** A document without `apiVersion` is a JSON merge patch for the base object of its kind. Any other is one more object. */
const withDocuments = (bases: readonly KubeObject[], documents: readonly KubeObject[]): readonly KubeObject[] => {
  const objects = [...bases];
  for (const document of documents) {
    const index = bases.findIndex(({ kind }) => kind === document.kind);
    if (document.apiVersion !== undefined) objects.push(document);
    else if (index < 0) throw new Error(`a ${document.kind} has no apiVersion, and no base has that kind`);
    else objects[index] = mergePatch(objects[index] as Json, document as Json) as KubeObject;
  }
  return objects;
};

export const scenarioFiles = (): readonly string[] =>
  globSync('*/**/*.yaml', { cwd: import.meta.dirname, exclude: ['config/*'] }).sort();

export const loadScenario = (file: string): Scenario => {
  const [first, ...documents] = parseAllDocuments(textOf(file))
    .map((document): unknown => document.toJS())
    .filter((one) => one !== null);
  const own = SCENARIO.parse(first);
  const bases = own.base.map(baseOf);
  return {
    ...own,
    name: basename(file, '.yaml'),
    with: Object.assign({}, ...bases.map((base) => base.with), own.with),
    objects: withDocuments(
      bases.flatMap(({ object }) => object ?? []),
      documents as KubeObject[],
    ),
  };
};

/** Each row has the inputs of the base `deployment`, unless it gives others. */
export const loadConfigTable = (): readonly Step[] =>
  globSync('config/*.yaml', { cwd: import.meta.dirname })
    .sort()
    .flatMap((file) => Object.entries(z.record(z.string(), STEP).parse(parse(textOf(file)))))
    .map(([name, row]) => ({ ...row, name, with: { ...baseOf('deployment').with, ...row.with } }));
