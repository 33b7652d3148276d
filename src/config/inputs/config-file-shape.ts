import { z } from 'zod';
import { type ConfigFinding, findingAt } from '../../findings/position.ts';
import { overridesSchemas } from '../fleet/schema.ts';
import { withoutUnit } from '../text/durations.ts';
import { decreaseProblem, increaseProblem, objectiveProblem, ratioProblem } from '../text/ratios.ts';
import { type MapTree, plain, type Tree, treeAt } from '../text/tree.ts';
import { below, quote, suggestion } from '../text/words.ts';
import type { InputDefinition } from './input-definition.ts';
import { INPUTS, inputHelp } from './inputs.ts';

// The schema of each key's value, with its error messages.

const DURATION = '^(?=.)([0-9]+h)?([0-9]+m)?([0-9]+s)?$';

const NO_WEIGHTS = 'At least one weight is required, such as `5, 10, 20, 50, 80`';

const got = (value: unknown): string => {
  if (value === undefined || value === null) return 'nothing';
  if (Array.isArray(value)) return 'a list';
  if (typeof value === 'object') return 'a map';
  return typeof value === 'string' ? `the string ${quote(value)}` : quote(String(value));
};

export interface Raw {
  readonly input?: unknown;
}

const expected =
  (what: string) =>
  ({ input }: Raw): string =>
    `Expected ${what}, got ${got(input)}`;

const unitless = ({ input }: Raw): string =>
  typeof input === 'number' ? withoutUnit(String(input)) : `Expected a duration such as \`60s\`, got ${got(input)}`;

/** The error for a value that is a number or percentage. */
const asNumber =
  (what: string, problemOf: (given: string) => string) =>
  ({ input }: Raw): string =>
    typeof input === 'number' ? problemOf(String(input)) : `Expected ${what}, got ${got(input)}`;

const unquoted = ({ input }: Raw): string => {
  const hint = typeof input === 'number' || typeof input === 'boolean' ? '. Put it in quotes' : '';
  return `Expected a string, got ${got(input)}${hint}`;
};

const text = () => z.string({ error: unquoted });
const duration = () => z.string({ error: unitless }).meta({ pattern: DURATION, examples: ['60s', '5m', '1h30m'] });
const number = () => z.number({ error: expected("a number in the metric's unit") });
const flag = () => z.boolean({ error: expected('`true` or `false`') });
const closed = <const Values extends readonly [string, ...string[]]>(values: Values) =>
  z.enum(values, {
    error: ({ input }: Raw) =>
      typeof input === 'string'
        ? `Unknown value ${quote(input)}${suggestion(input, values)}`
        : `Expected one of ${values.map((value) => `\`${value}\``).join(', ')}, got ${got(input)}`,
  });

/** One line of text per item, or all of them as one text. */
const lines = () =>
  z.union([z.string(), z.array(z.string()).min(1, { error: 'The list is empty' })], {
    error: expected('a string or a list of strings'),
  });
const flagOrText = () => z.union([z.boolean(), z.enum(['true', 'false'])], { error: expected('`true` or `false`') });
const weight = () => z.union([z.number(), z.string()], { error: expected('a weight such as `5`') });
const until = () => z.union([z.number(), z.string()], { error: expected('a weight such as `20`, or `promotion`') });
const promoteAt = () => z.union([z.number(), z.string()], { error: expected('`100` or `last-step`') });
const whole = (least: number) => {
  const error = expected(`an integer of at least ${least}`);
  return z.int({ error }).min(least, { error });
};
const multiple = () =>
  z.union([z.number(), z.string().meta({ pattern: '^[0-9]+([.][0-9]+)?x?$' })], {
    error: expected('a multiple such as `3x`'),
  });
const count = () =>
  z.union([whole(1), z.string().meta({ pattern: '^[1-9][0-9]*$' })], { error: expected('an integer of at least 1') });
/** YAML takes a bare port for a number. */
const scrape = () =>
  z.string({
    error: ({ input }: Raw) =>
      `Expected a port and path such as \`:9102/metrics\`, got ${got(input)}${Number.isInteger(input) ? `. Did you mean \`:${input}\`?` : ''}`,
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
/** A number of 1 or more is converted to a percentage string before this check. */
const objective = () => {
  const error = asNumber('an SLO such as `99.9%`', objectiveProblem);
  return z.union([z.string().meta({ pattern: PERCENT }), z.number({ error }).gte(1, { error }).lt(100, { error })], {
    error,
  });
};
const above0 = (what: string) => {
  const error = expected(what);
  return z.number({ error }).gt(0, { error });
};

const NO_METRICS = '`metrics` is empty. Add a metric, or remove the key to rely on pod readiness alone';

const METRIC = z
  .strictObject(
    {
      name: text().describe('A unique name for reports. Optional with `preset`.').optional(),
      requests: text().describe('The selector for the counter of all requests.').optional(),
      failures: text().describe('The selector for the counter of failed requests.').optional(),
      histogram: text().describe('The selector for the `_bucket` series of a latency histogram.').optional(),
      bound: above0("a positive number in the histogram's unit")
        .describe(
          "For `histogram` and `preset`, the bucket boundary above which a request counts as slow. Default: chosen from stable's history.",
        )
        .optional(),
      preset: text()
        .describe('`auto`, or the router or instrumentation whose standard metrics are analysed.')
        .optional(),
      'client-errors': flag()
        .describe('For presets, roll back if the canary returns 3xx or 4xx where stable succeeds. Default: true.')
        .optional(),
      unanswered: flag()
        .describe('For presets, roll back if the canary leaves requests unanswered. Default: true.')
        .optional(),
      'per-route': flag().describe('For presets, also compare canary and stable per route. Default: true.').optional(),
      overload: flag()
        .describe(
          'For presets, hold and then roll back while both versions are far worse than before the rollout. Default: true.',
        )
        .optional(),
      'exclude-probes': flag()
        .describe('For presets, exclude probes and scrapes from user traffic. Default: true.')
        .optional(),
      ceiling: ratio()
        .describe(
          'The error rate above which a canary that looks worse than stable is rolled back. Not valid with `query`.',
        )
        .optional(),
      floor: ratio()
        .describe('The error rate below which the canary is never rolled back. Not valid with `query`.')
        .optional(),
      slo: objective()
        .describe('An SLO that sets `ceiling` to `burn-rate` times its error budget. Not valid with `query`.')
        .optional(),
      'burn-rate': above0('a positive number')
        .describe('The error budget burn rate for `slo`. Default: 14.4.')
        .optional(),
      query: text().describe('A PromQL query that returns one value.').optional(),
      url: text()
        .describe('A JSON endpoint. `requests` and `failures`, or `query`, are then JSONPath expressions.')
        .optional(),
      external: text().describe('A metric name in the External Metrics API, instead of `query`.').optional(),
      labels: z
        .string({ error: expected('`labels` to be a selector such as `queue=orders`') })
        .describe('A label selector for `external`.')
        .optional(),
      min: number().describe('The lowest healthy value of the query.').optional(),
      max: number().describe('The highest healthy value of the query.').optional(),
      'max-increase': percentage('an increase such as `20%`', increaseProblem)
        .describe("How far the canary's value may exceed stable's, such as `20%`.")
        .optional(),
      'max-decrease': percentage('a decrease such as `10%`', decreaseProblem)
        .describe("How far the canary's value may fall below stable's, such as `10%`.")
        .optional(),
      unit: text().describe('The unit of the query or histogram.').optional(),
      'failure-limit': whole(0)
        .describe('The number of failed measurements tolerated per step. Default: 0.')
        .optional(),
      'failed-checks': whole(1)
        .describe(
          'The total number of failed measurements that triggers a rollback. The weight is held while measurements fail. Default: off.',
        )
        .optional(),
      every: duration().describe('The time between measurements of the query. Default: 10s.').optional(),
      'on-no-data': closed(['wait', 'fail', 'ignore'])
        .describe('What to do when the metric has no data. Default: wait.')
        .optional(),
      'dry-run': flag().describe('Report this metric, but never roll back because of it.').optional(),
      language: closed(['promql'])
        .describe('When `store` is set, read this metric from `prometheus` or `scrape` instead.')
        .optional(),
      'replica-labels': z
        .union([z.string(), z.array(z.string())], {
          error: expected('label names such as `prometheus_replica, replica`'),
        })
        .describe(
          'The labels that distinguish Prometheus replicas, for deduplication. Default: prometheus_replica, replica.',
        )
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
        : `Expected a list of metrics, got ${got(input)}${typeof input === 'string' && input.startsWith('- ') ? '. Remove the `|` after `metrics:`' : '. Use entries such as `- preset: auto` or `- { name: errors, query: …, max: 0.01 }`'}`,
  })
  .min(1, { error: NO_METRICS });

const STEPS = z
  .array(
    z.strictObject(
      {
        weight: weight(),
        interval: duration().describe('How long the step lasts. Default: 60s.').optional(),
        approval: flag()
          .describe('Hold this weight until it is approved. Analysis continues meanwhile. Default: false.')
          .optional(),
      },
      { error: expected('a step such as `{weight: 5, interval: 60s}`') },
    ),
    { error: expected('a list of steps') },
  )
  .min(1, { error: '`steps` is empty' });

const CHECK = z
  .strictObject(
    {
      path: text().describe('The HTTP path to request from a canary pod, such as `/healthz`.').optional(),
      workflow: text()
        .describe('A workflow in this repository that tests the canary, such as `smoke-test.yml`.')
        .optional(),
      job: text().describe('A file with a Kubernetes Job that tests the canary.').optional(),
      status: whole(100).describe('The expected status code for `path`. Default: 200 to 399.').optional(),
      body: text().describe('Text that the response to `path` must contain.').optional(),
      within: duration().describe('The time limit. Default: 5s for `path`, 10m for `workflow` and `job`.').optional(),
      at: closed(['start'])
        .describe('With `start`, a workflow or Job runs only once, before the canary gets traffic.')
        .optional(),
      port: z
        .union([z.number(), z.string()], { error: expected('a port such as `8080`') })
        .describe('The port number or container port name for `path`. Default: the port of the Service.')
        .optional(),
    },
    { error: expected('a path such as `/healthz`, or a map with `path`, `workflow` or `job`') },
  )
  .meta({ oneOf: [{ required: ['path'] }, { required: ['workflow'] }, { required: ['job'] }] });

const LOAD = z
  .strictObject(
    {
      path: text().describe('The HTTP path, such as `/api/orders?limit=1`.').optional(),
      method: text().describe('GET, HEAD, POST, PUT, PATCH or DELETE. Default: GET.').optional(),
      body: text().describe('The request body.').optional(),
      rate: whole(1).describe('Requests per second to each version. Entries without it share 5.').optional(),
      status: CHECK.shape.status,
      within: duration().describe('The timeout, at most 30s. Default: 5s.').optional(),
      port: CHECK.shape.port,
      'min-size': whole(0).describe("The smallest healthy body in bytes. Default: a quarter of stable's.").optional(),
      latency: flag().describe("Compare the latency with stable's. Default: true.").optional(),
    },
    { error: expected('a path such as `/api/orders`, or a map with `path`') },
  )
  .meta({ required: ['path'] });

const NO_CHECKS = '`checks` is empty';

const shapeOf = ({ name, type, allowed }: InputDefinition): z.ZodType => {
  if (name === 'metrics') return METRICS;
  if (name === 'steps') return STEPS;
  if (name === 'checks') return z.union([z.string(), z.array(z.union([z.string(), CHECK])).min(1)]);
  if (name === 'load') return z.union([z.string(), z.array(z.union([z.string(), LOAD])).min(1)]);
  if (name === 'weights') return weights();
  if (name === 'until') return until();
  if (name === 'promote-at') return promoteAt();
  if (type === 'list') return lines();
  if (type === 'duration') return duration();
  if (name === 'require-evidence') return multiple();
  if (['min-requests', 'canary-replicas', 'min-canary-replicas'].includes(name)) return count();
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
export const LOAD_KEYS: readonly string[] = Object.keys(LOAD.shape);
export const STEP_KEYS: readonly string[] = ['weight', 'interval', 'approval'];

/** The schemas after bare paths in `checks` have been expanded to maps. */
const READ_KEYS: Readonly<Record<string, z.ZodType>> = {
  ...FILE_KEYS,
  checks: z.array(CHECK, { error: expected('a list of paths and workflows') }).min(1, { error: NO_CHECKS }),
  load: z.array(LOAD, { error: expected('a list of paths') }).min(1, { error: '`load` is empty' }),
};

/** The JSON Schema of the config file, for editors. */
export const configJsonSchema = (): Record<string, unknown> => {
  const shapes = Object.fromEntries(Object.entries(FILE_KEYS).map(([key, shape]) => [key, shape.optional()]));
  const schema = z.toJSONSchema(z.strictObject(shapes), { target: 'draft-7' });
  const properties = { ...schema.properties, ...overridesSchemas(FILE_KEY_NAMES) };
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
