import { z } from 'zod';
import { type ConfigFinding, findingAt } from '../../findings/position.ts';
import { withoutUnit } from '../text/durations.ts';
import { increaseProblem, objectiveProblem, ratioProblem } from '../text/ratios.ts';
import { type MapTree, plain, type Tree, treeAt } from '../text/tree.ts';
import { below, quote, suggestion } from '../text/words.ts';
import type { InputDefinition } from './input-definition.ts';
import { INPUTS, inputHelp } from './inputs.ts';

// Shapes of what stands behind a key, with what is said of anything else.

const DURATION = '^(?=.)([0-9]+h)?([0-9]+m)?([0-9]+s)?$';

const NO_WEIGHTS = 'at least one weight is needed, such as `5, 10, 20, 50, 80`';

const got = (value: unknown): string => {
  if (value === undefined || value === null) return 'nothing';
  if (Array.isArray(value)) return 'a list';
  if (typeof value === 'object') return 'a map';
  return typeof value === 'string' ? `the text ${quote(value)}` : quote(String(value));
};

export interface Raw {
  readonly input?: unknown;
}

const expected =
  (what: string) =>
  ({ input }: Raw): string =>
    `expected ${what}, got ${got(input)}`;

const unitless = ({ input }: Raw): string =>
  typeof input === 'number' ? withoutUnit(String(input)) : `expected a duration such as \`60s\`, got ${got(input)}`;

/** What is written as a number or a percentage, or as a percentage only. */
const asNumber =
  (what: string, problemOf: (given: string) => string) =>
  ({ input }: Raw): string =>
    typeof input === 'number' ? problemOf(String(input)) : `expected ${what}, got ${got(input)}`;

const unquoted = ({ input }: Raw): string => {
  const hint = typeof input === 'number' || typeof input === 'boolean' ? '; put it in quotes' : '';
  return `expected text, got ${got(input)}${hint}`;
};

const text = () => z.string({ error: unquoted });
const duration = () => z.string({ error: unitless }).meta({ pattern: DURATION, examples: ['60s', '5m', '1h30m'] });
const number = () => z.number({ error: expected('a number, in the unit that the metric has') });
const flag = () => z.boolean({ error: expected('`true` or `false`') });
const closed = <const Values extends readonly [string, ...string[]]>(values: Values) =>
  z.enum(values, {
    error: ({ input }: Raw) =>
      typeof input === 'string'
        ? `unknown value ${quote(input)}${suggestion(input, values)}`
        : `expected ${values.map((value) => `\`${value}\``).join(', ')}, got ${got(input)}`,
  });

/** One line of text per item, or all of them as one text. */
const lines = () =>
  z.union([z.string(), z.array(z.string()).min(1, { error: 'the list is empty' })], {
    error: expected('text, or a list of texts'),
  });
const flagOrText = () => z.union([z.boolean(), z.enum(['true', 'false'])], { error: expected('`true` or `false`') });
const weight = () => z.union([z.number(), z.string()], { error: expected('a weight such as `5`') });
const until = () => z.union([z.number(), z.string()], { error: expected('a weight such as `20`, or `promotion`') });
const promoteAt = () => z.union([z.number(), z.string()], { error: expected('`100` or `last-step`') });
const whole = (least: number) => {
  const error = expected(`a whole number, ${least} or more`);
  return z.int({ error }).min(least, { error });
};
const multiple = () =>
  z.union([z.number(), z.string().meta({ pattern: '^[0-9]+([.][0-9]+)?x?$' })], {
    error: expected('a multiple such as `3x`'),
  });
const count = () =>
  z.union([whole(1), z.string().meta({ pattern: '^[1-9][0-9]*$' })], { error: expected('a whole number, 1 or more') });
/** YAML takes a bare port for a number. */
const scrape = () =>
  z.string({
    error: ({ input }: Raw) =>
      `expected a port and a path such as \`:9102/metrics\`, got ${got(input)}${Number.isInteger(input) ? `; did you mean \`:${input}\`?` : ''}`,
  });
const weights = () =>
  z.union([z.number(), z.string(), z.array(z.union([z.number(), z.string()])).min(1, { error: NO_WEIGHTS })], {
    error: expected('weights such as `5, 10, 20, 50, 80`'),
  });

const PERCENT = '^[0-9]+([.][0-9]+)?\\s*%$';
const percentage = (what: string, problemOf: (given: string) => string) =>
  z.string({ error: asNumber(what, problemOf) }).meta({ pattern: PERCENT });
const ratio = () => {
  const error = asNumber('a ratio such as `0.02` or `2%`', ratioProblem);
  const number = z.number({ error }).gt(0, { error }).lt(1, { error });
  return z.union([number, z.string().meta({ pattern: PERCENT })], { error });
};
/** Read as a text: a number from 1 on is taken for a percentage before this is asked. */
const objective = () => {
  const error = asNumber('an objective such as `99.9%`', objectiveProblem);
  return z.union([z.string().meta({ pattern: PERCENT }), z.number({ error }).gte(1, { error }).lt(100, { error })], {
    error,
  });
};
const above0 = (what: string) => {
  const error = expected(what);
  return z.number({ error }).gt(0, { error });
};

const NO_METRICS = 'the list of metrics is empty; leave `metrics` out to judge by readiness alone';

const METRIC = z
  .strictObject(
    {
      name: text().describe('what reports call it; each once; may be left out with `preset`').optional(),
      requests: text().describe('counted: selector of the counter of all requests').optional(),
      failures: text().describe('counted: selector of the counter of failed requests').optional(),
      histogram: text().describe('latency: selector of the `_bucket` series of a histogram').optional(),
      bound: above0('a number above 0, in the unit of the histogram')
        .describe(
          "latency, preset: the bound of the histogram above which a request is too slow; default: those that stable's history tells",
        )
        .optional(),
      preset: text().describe('preset: `auto`, or the router or convention whose own metrics are judged').optional(),
      'client-errors': flag()
        .describe('preset: roll back a canary that answers 3xx or 4xx where stable succeeds; default true')
        .optional(),
      unanswered: flag()
        .describe('preset: roll back a canary that leaves requests unanswered; default true')
        .optional(),
      'per-route': flag().describe('preset: also compare the versions route by route; default true').optional(),
      overload: flag()
        .describe(
          'preset: hold, then roll back, while both versions are far worse than before the rollout; default true',
        )
        .optional(),
      'exclude-probes': flag().describe('preset: do not count probes and scrapes as users; default true').optional(),
      ceiling: ratio()
        .describe('not with `query`: the failure ratio above which what looks worse than stable is rolled back')
        .optional(),
      floor: ratio().describe('not with `query`: the failure ratio below which nothing is rolled back').optional(),
      slo: objective()
        .describe(
          'not with `query`: instead of `ceiling`, which is then `burn-rate` times what this objective lets fail',
        )
        .optional(),
      'burn-rate': above0('a number above 0').describe('with `slo`; default 14.4').optional(),
      query: text().describe('measured: PromQL that gives one number').optional(),
      url: text().describe('a web endpoint: `requests` and `failures`, or `query`, are paths into its JSON').optional(),
      external: text().describe('measured: instead of `query`, a name in the External Metrics API').optional(),
      labels: z
        .string({ error: expected('`labels` as a selector, such as `queue=orders`') })
        .describe('with `external`: a label selector')
        .optional(),
      min: number().describe('measured: the least that is healthy').optional(),
      max: number().describe('measured: the most that is healthy').optional(),
      'max-increase': percentage('an increase such as `20%`', increaseProblem)
        .describe('measured: the most above stable, such as `20%`')
        .optional(),
      unit: text().describe('measured, latency: unit of the number, for reports').optional(),
      'failure-limit': whole(0).describe('measured: failed measurements tolerated in a step; default 0').optional(),
      'failed-checks': whole(1)
        .describe(
          'measured: failed measurements in the whole rollout at which it is rolled back; until then the weight stands while one fails; default off',
        )
        .optional(),
      every: duration().describe('measured: time between two measurements; default 10s').optional(),
      'on-no-data': closed(['wait', 'fail', 'ignore']).describe('default wait').optional(),
      'dry-run': flag().describe('judged and reported, but never decides').optional(),
      language: closed(['promql']).describe('beside `store`: this metric is for `prometheus` or `scrape`').optional(),
      'replica-labels': z
        .union([z.string(), z.array(z.string())], {
          error: expected('names of labels such as `prometheus_replica, replica`'),
        })
        .describe('labels by which the same series differs between stores; default prometheus_replica, replica')
        .optional(),
    },
    { error: expected('a map with `name` and `requests` and `failures`, `histogram`, `query` or `preset`') },
  )
  .meta({
    oneOf: [
      { required: ['name', 'requests', 'failures'] },
      { required: ['name', 'histogram'] },
      { required: ['name', 'query'] },
      { required: ['name', 'external'] },
      { required: ['preset'] },
    ],
    dependencies: { requests: ['failures'], failures: ['requests'], 'burn-rate': ['slo'] },
  });

const METRICS = z
  .array(METRIC, {
    error: ({ input }: Raw) =>
      input === null || input === ''
        ? NO_METRICS
        : `expected a list of metrics, got ${got(input)}${typeof input === 'string' && input.startsWith('- ') ? '; remove the `|` after `metrics:`' : '; one is written like `- preset: auto` or `- { name: errors, query: …, max: 0.01 }`'}`,
  })
  .min(1, { error: NO_METRICS });

const STEPS = z
  .array(
    z.strictObject(
      {
        weight: weight(),
        interval: duration().describe('default 60s').optional(),
        approval: flag().describe('its weight is held, and judged, until somebody approves; default false').optional(),
      },
      { error: expected('a step such as `{weight: 5, interval: 60s}`') },
    ),
    { error: expected('a list of steps') },
  )
  .min(1, { error: 'the list of steps is empty' });

const CHECK = z
  .strictObject(
    {
      path: text().describe('what a pod is asked, such as `/healthz`').optional(),
      workflow: text()
        .describe('instead of `path`: a workflow of this repository that tests the canary, such as `smoke-test.yml`')
        .optional(),
      job: text().describe('instead of `path`: a file with a Job of Kubernetes that tests the canary').optional(),
      status: whole(100).describe('path: default: any from 200 to 399').optional(),
      body: text().describe('path: a piece of text that the answer must have').optional(),
      within: duration()
        .describe(
          'how long the answer may take; default 5s; of a workflow or Job, from its start to its end: default 10m',
        )
        .optional(),
      at: closed(['start'])
        .describe('workflow, job: `start`: before the first user only, and not again at each weight')
        .optional(),
      port: z
        .union([z.number(), z.string()], { error: expected('a port such as `8080`') })
        .describe('path: a number, or the name of a container port; default: that of the Service')
        .optional(),
    },
    { error: expected('a path such as `/healthz`, or a map with `path`, `workflow` or `job`') },
  )
  .meta({ oneOf: [{ required: ['path'] }, { required: ['workflow'] }, { required: ['job'] }] });

const NO_CHECKS = 'the list of checks is empty';

const shapeOf = ({ name, type, allowed }: InputDefinition): z.ZodType => {
  if (name === 'metrics') return METRICS;
  if (name === 'steps') return STEPS;
  if (name === 'checks') return z.union([z.string(), z.array(z.union([z.string(), CHECK])).min(1)]);
  if (name === 'weights') return weights();
  if (name === 'until') return until();
  if (name === 'promote-at') return promoteAt();
  if (type === 'list') return lines();
  if (type === 'duration') return duration();
  if (name === 'require-evidence') return multiple();
  if (name === 'min-requests') return count();
  if (name === 'scrape') return scrape();
  if (allowed === null) return text();
  const [first, ...more] = allowed;
  if (first === undefined) return text();
  const words = closed([first, ...more]);
  if (!allowed.includes('true')) return words;
  return allowed.length === 2
    ? flagOrText()
    : z.union([z.boolean(), words], { error: expected(`one of ${allowed.join(', ')}`) });
};

/** The keys that the config file may have, with their shapes. */
const FILE_KEYS: Readonly<Record<string, z.ZodType>> = Object.fromEntries(
  INPUTS.filter((one) => one.inConfigFile).map((one) => [one.name, shapeOf(one).describe(inputHelp(one))]),
);

export const FILE_KEY_NAMES: readonly string[] = Object.keys(FILE_KEYS);
export const METRIC_KEYS: readonly string[] = Object.keys(METRIC.shape);
export const CHECK_KEYS: readonly string[] = Object.keys(CHECK.shape);
export const STEP_KEYS: readonly string[] = ['weight', 'interval', 'approval'];

/** As they are read, when each path that stands alone has become a map. */
const READ_KEYS: Readonly<Record<string, z.ZodType>> = {
  ...FILE_KEYS,
  checks: z.array(CHECK, { error: expected('a list of paths and workflows') }).min(1, { error: NO_CHECKS }),
};

/** The JSON Schema of the config file, for editors. */
export const configJsonSchema = (): Record<string, unknown> => {
  const shapes = Object.fromEntries(Object.entries(FILE_KEYS).map(([key, shape]) => [key, shape.optional()]));
  const schema = z.toJSONSchema(z.strictObject(shapes), { target: 'draft-7' });
  const properties = { ...schema.properties, environments: environmentsSchema(FILE_KEY_NAMES) };
  return { ...schema, properties, title: 'Canary Rollout configuration' };
};

/**
 * What does not have the shape that an input of this name needs: a wrong type, a value off a closed list, a missing key.
 * Unknown keys are not reported here.
 */
export const shapeIssues = (name: string, tree: Tree): readonly ConfigFinding[] => {
  const shape = READ_KEYS[name];
  const checked = shape?.safeParse(plain(tree));
  if (checked === undefined || checked.success) return [];
  return checked.error.issues
    .filter((issue) => issue.code !== 'unrecognized_keys')
    .map((issue) => {
      const at = treeAt(tree, issue.path);
      const path = issue.path.reduce<string>(
        (all, key) => below(all, typeof key === 'number' ? key : String(key)),
        tree.place.path,
      );
      const last = issue.path.at(-1);
      const parent = treeAt(tree, issue.path.slice(0, -1));
      const absent = typeof last === 'string' && at === parent && at.kind === 'map' && !hasKey(at, last);
      return findingAt('invalid-type', { ...at.place, path }, absent ? `\`${last}\` is missing` : issue.message);
    });
};

const hasKey = (tree: MapTree, key: string): boolean => tree.entries.some((entry) => entry.key === key);

/** The JSON Schema of `environments`, whose keys are those at the top of the file. */
const environmentsSchema = (keys: readonly string[]): object => ({
  description: 'What differs in each environment; the input `environment` chooses one. `null` takes a key away.',
  type: 'object',
  minProperties: 1,
  additionalProperties: {
    type: ['object', 'null'],
    additionalProperties: false,
    properties: Object.fromEntries(
      keys.map((key) => [key, { anyOf: [{ $ref: `#/properties/${key}` }, { type: 'null' }] }]),
    ),
  },
});
