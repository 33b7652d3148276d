import { z } from 'zod';
import { type ConfigFinding, createConfigFinding } from '../../base/findings/position.ts';
import { buildOverridesSchemas } from '../fleet/schema.ts';
import { describeMissingDurationUnit } from '../text/durations.ts';
import {
  describeInvalidMaxDecrease,
  describeInvalidMaxIncrease,
  describeInvalidRatio,
  describeInvalidSlo,
} from '../text/ratios.ts';
import { findNodeAtPath, type MapTree, type Tree, toPlainData } from '../text/tree.ts';
import { appendKeyPath, quoteUserValue, suggestClosestName } from '../text/words.ts';
import type { InputDefinition } from './input-definition.ts';
import { formatInputHelp, getInputDefinition, INPUT_NAMES, type InputName } from './inputs.ts';

// The schemas and type error messages for the values of the config file's keys.

const DURATION_PATTERN = '^(?=.)([0-9]+h)?([0-9]+m)?([0-9]+s)?$';

const NO_WEIGHTS_MESSAGE = 'At least one weight is required, such as `5, 10, 20, 50, 80`';

const describeActualValue = (value: unknown): string => {
  if (value === undefined || value === null) return 'nothing';
  if (Array.isArray(value)) return 'a list';
  if (typeof value === 'object') return 'a map';
  return typeof value === 'string' ? `the string ${quoteUserValue(value)}` : quoteUserValue(String(value));
};

export interface RawSchemaIssue {
  readonly input?: unknown;
}

const isQuotedLiteral = (value: unknown): boolean =>
  typeof value === 'string' && /^(?:-?\d+(?:\.\d+)?|true|false)$/.test(value);

const createTypeErrorFormatter =
  (expectation: string) =>
  ({ input }: RawSchemaIssue): string =>
    `Expected ${expectation}, got ${describeActualValue(input)}${isQuotedLiteral(input) ? '. Remove the quotes' : ''}`;

const formatDurationTypeError = ({ input }: RawSchemaIssue): string =>
  typeof input === 'number'
    ? describeMissingDurationUnit(String(input))
    : `Expected a duration such as \`60s\`, got ${describeActualValue(input)}`;

/**
 * Creates the error formatter for a field that expects a percentage or ratio. If the rejected value is a number,
 * `describeProblem` explains what is wrong with it. Any other type gets a generic "Expected …, got …" message.
 */
const createNumberErrorFormatter =
  (expectation: string, describeProblem: (text: string) => string) =>
  ({ input }: RawSchemaIssue): string =>
    typeof input === 'number'
      ? describeProblem(String(input))
      : `Expected ${expectation}, got ${describeActualValue(input)}`;

const formatStringTypeError = ({ input }: RawSchemaIssue): string => {
  const hint = typeof input === 'number' || typeof input === 'boolean' ? '. Put it in quotes' : '';
  return `Expected a string, got ${describeActualValue(input)}${hint}`;
};

const buildStringSchema = () => z.string({ error: formatStringTypeError });
const buildDurationSchema = () =>
  z.string({ error: formatDurationTypeError }).meta({ pattern: DURATION_PATTERN, examples: ['60s', '5m', '1h30m'] });
const buildNumberSchema = () =>
  z.number({ error: createTypeErrorFormatter("a number in the metric's unit, such as `0.5`") });
const buildBooleanSchema = () => z.boolean({ error: createTypeErrorFormatter('`true` or `false`') });
const buildEnumSchema = <const Values extends readonly [string, ...string[]]>(values: Values) =>
  z.enum(values, {
    error: ({ input }: RawSchemaIssue) =>
      typeof input === 'string'
        ? `Unknown value ${quoteUserValue(input)}${suggestClosestName(input, values)}`
        : `Expected one of ${values.map((value) => `\`${value}\``).join(', ')}, got ${describeActualValue(input)}`,
  });

/** Accepts a list of strings, or one string with an item on each line. */
const buildStringListSchema = () =>
  z.union([z.string(), z.array(z.string()).min(1, { error: 'The list is empty' })], {
    error: createTypeErrorFormatter('a string or a list of strings'),
  });
const buildBooleanOrStringSchema = () =>
  z.union([z.boolean(), z.enum(['true', 'false'])], { error: createTypeErrorFormatter('`true` or `false`') });
const buildWeightSchema = () =>
  z.union([z.number(), z.string()], { error: createTypeErrorFormatter('a weight such as `5`') });
const buildUntilInputSchema = () =>
  z.union([z.number(), z.string()], {
    error: createTypeErrorFormatter('a weight such as `20`, `verdict` or `promotion`'),
  });
const buildPromoteAtSchema = () =>
  z.union([z.number(), z.string()], { error: createTypeErrorFormatter('`100` or `last-step`') });
const buildIntegerSchema = (min: number) => {
  const error = createTypeErrorFormatter(`an integer of at least ${min}`);
  return z.int({ error }).min(min, { error });
};
const buildMultiplierSchema = () =>
  z.union([z.number(), z.string().meta({ pattern: '^[0-9]+([.][0-9]+)?x?$' })], {
    error: createTypeErrorFormatter('a multiple such as `3x`'),
  });
const buildCountSchema = () =>
  z.union([buildIntegerSchema(1), z.string().meta({ pattern: '^[1-9][0-9]*$' })], {
    error: createTypeErrorFormatter('an integer of at least 1'),
  });
/** YAML parses a bare port as a number, so the error message suggests the `:PORT` form for it. */
const buildScrapeEndpointSchema = () =>
  z.string({
    error: ({ input }: RawSchemaIssue) =>
      `Expected a port and path such as \`:9102/metrics\`, got ${describeActualValue(input)}${Number.isInteger(input) ? `. Did you mean \`:${input}\`?` : ''}`,
  });
const buildWeightListSchema = () =>
  z.union([z.number(), z.string(), z.array(z.union([z.number(), z.string()])).min(1, { error: NO_WEIGHTS_MESSAGE })], {
    error: createTypeErrorFormatter('weights such as `5, 10, 20, 50, 80`'),
  });

const PERCENTAGE_PATTERN = '^[0-9]+([.][0-9]+)?\\s*%$';
const buildPercentageSchema = (expectation: string, describeProblem: (text: string) => string) =>
  z.string({ error: createNumberErrorFormatter(expectation, describeProblem) }).meta({ pattern: PERCENTAGE_PATTERN });
const buildRatioSchema = () => {
  const error = createNumberErrorFormatter('a ratio such as `0.02` or `2%`', describeInvalidRatio);
  const numberSchema = z.number({ error }).gt(0, { error }).lt(1, { error });
  return z.union([numberSchema, z.string().meta({ pattern: PERCENTAGE_PATTERN })], { error });
};
/**
 * Builds the schema of a metric's `slo`. A number of 1 or more, such as 99.9, is converted to a percentage string
 * before validation.
 */
const buildSloSchema = () => {
  const error = createNumberErrorFormatter('an SLO such as `99.9%`', describeInvalidSlo);
  return z.union(
    [z.string().meta({ pattern: PERCENTAGE_PATTERN }), z.number({ error }).gte(1, { error }).lt(100, { error })],
    { error },
  );
};
const buildPositiveNumberSchema = (expectation: string) => {
  const error = createTypeErrorFormatter(expectation);
  return z.number({ error }).gt(0, { error });
};

const NO_METRICS_MESSAGE = '`metrics` is empty. Add a metric, or remove the key to rely on pod readiness alone';

const METRIC_SCHEMA = z
  .strictObject(
    {
      name: buildStringSchema().describe('A unique name for reports. Optional with `preset`.').optional(),
      requests: buildStringSchema().describe('The selector for the counter of all requests.').optional(),
      failures: buildStringSchema().describe('The selector for the counter of failed requests.').optional(),
      histogram: buildStringSchema()
        .describe('The selector for the `_bucket` series of a latency histogram.')
        .optional(),
      bound: buildPositiveNumberSchema("a positive number in the histogram's unit")
        .describe(
          "For `histogram` and `preset`, the bucket boundary above which a request counts as slow. Default: chosen from stable's history.",
        )
        .optional(),
      preset: buildStringSchema()
        .describe(
          "`auto`, the router or instrumentation whose standard metrics are analysed, or `logs` for the errors in the pods' logs.",
        )
        .optional(),
      'client-errors': buildBooleanSchema()
        .describe('For presets, roll back if the canary returns 3xx or 4xx where stable succeeds. Default: true.')
        .optional(),
      unanswered: buildBooleanSchema()
        .describe('Roll back if the canary leaves requests unanswered, or does too little of its work. Default: true.')
        .optional(),
      'per-route': buildBooleanSchema()
        .describe('For presets, also compare canary and stable per route. Default: true.')
        .optional(),
      overload: buildBooleanSchema()
        .describe(
          'Compare both versions with the time before the rollout, and roll back if the release made them far worse. Default: true.',
        )
        .optional(),
      'exclude-probes': buildBooleanSchema()
        .describe('Exclude probes and scrapes from user traffic. Default: true.')
        .optional(),
      ceiling: buildRatioSchema()
        .describe(
          'The error rate above which a canary that looks worse than stable is rolled back. Not valid with `query`.',
        )
        .optional(),
      floor: buildRatioSchema()
        .describe('The error rate below which the canary is never rolled back. Not valid with `query`.')
        .optional(),
      slo: buildSloSchema()
        .describe('An SLO that sets `ceiling` to `burn-rate` times its error budget. Not valid with `query`.')
        .optional(),
      'burn-rate': buildPositiveNumberSchema('a positive number')
        .describe('The error budget burn rate for `slo`. Default: 14.4.')
        .optional(),
      query: buildStringSchema().describe('A PromQL query that returns one value.').optional(),
      url: buildStringSchema()
        .describe('A JSON endpoint. `requests` and `failures`, or `query`, are then JSONPath expressions.')
        .optional(),
      external: buildStringSchema()
        .describe('A metric name in the External Metrics API, instead of `query`.')
        .optional(),
      labels: z
        .string({ error: createTypeErrorFormatter('`labels` to be a selector such as `queue=orders`') })
        .describe('A label selector for `external`.')
        .optional(),
      min: buildNumberSchema().describe('The lowest healthy value of the query.').optional(),
      max: buildNumberSchema().describe('The highest healthy value of the query.').optional(),
      'max-increase': buildPercentageSchema('an increase such as `20%`', describeInvalidMaxIncrease)
        .describe("How far the canary's value may exceed stable's, such as `20%`.")
        .optional(),
      'max-decrease': buildPercentageSchema('a decrease such as `10%`', describeInvalidMaxDecrease)
        .describe("How far the canary's value may fall below stable's, such as `10%`.")
        .optional(),
      unit: buildStringSchema().describe('The unit of the query or histogram.').optional(),
      'failure-limit': buildIntegerSchema(0)
        .describe('The number of failed measurements tolerated per step. Default: 0.')
        .optional(),
      'failed-checks': buildIntegerSchema(1)
        .describe(
          'The total number of failed measurements that triggers a rollback. The weight is held while measurements fail. Default: off.',
        )
        .optional(),
      every: buildDurationSchema().describe('The time between measurements of the query. Default: 10s.').optional(),
      'on-no-data': buildEnumSchema(['wait', 'fail', 'ignore'])
        .describe('What to do when the metric has no data. Default: wait.')
        .optional(),
      'dry-run': buildBooleanSchema().describe('Report this metric, but never roll back because of it.').optional(),
      language: buildEnumSchema(['promql'])
        .describe('When `store` is set, read this metric from `prometheus` or `scrape` instead.')
        .optional(),
      'replica-labels': z
        .union([z.string(), z.array(z.string())], {
          error: createTypeErrorFormatter('label names such as `prometheus_replica, replica`'),
        })
        .describe(
          'The labels that distinguish Prometheus replicas, for deduplication. Default: prometheus_replica, replica.',
        )
        .optional(),
    },
    {
      error: createTypeErrorFormatter(
        'a map with `name` and `requests` and `failures`, `histogram`, `query` or `preset`',
      ),
    },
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

const formatMetricsTypeError = ({ input }: RawSchemaIssue): string => {
  if (input === null || input === '') return NO_METRICS_MESSAGE;
  const isBlockScalar = typeof input === 'string' && input.startsWith('- ');
  const advice = isBlockScalar
    ? 'Remove the `|` after `metrics:`'
    : 'Use entries such as `- preset: auto` or `- { name: errors, query: …, max: 0.01 }`';
  return `Expected a list of metrics, got ${describeActualValue(input)}. ${advice}`;
};

const METRICS_SCHEMA = z.array(METRIC_SCHEMA, { error: formatMetricsTypeError }).min(1, { error: NO_METRICS_MESSAGE });

const STEPS_SCHEMA = z
  .array(
    z.strictObject(
      {
        weight: buildWeightSchema(),
        interval: buildDurationSchema()
          .describe(`How long the step lasts. Default: ${getInputDefinition('interval').defaultValue}.`)
          .optional(),
        approval: buildBooleanSchema()
          .describe('Hold this weight until it is approved. Analysis continues meanwhile. Default: false.')
          .optional(),
      },
      { error: createTypeErrorFormatter('a step such as `{weight: 5, interval: 60s}`') },
    ),
    { error: createTypeErrorFormatter('a list of steps such as `- { weight: 5, interval: 60s }`') },
  )
  .min(1, { error: '`steps` is empty' });

const CHECK_SCHEMA = z
  .strictObject(
    {
      path: buildStringSchema().describe('The HTTP path to request from a canary pod, such as `/healthz`.').optional(),
      workflow: buildStringSchema()
        .describe('A workflow in this repository that tests the canary, such as `smoke-test.yml`.')
        .optional(),
      job: buildStringSchema().describe('A file with a Kubernetes Job that tests the canary.').optional(),
      status: buildIntegerSchema(100).describe('The expected status code for `path`. Default: 200 to 399.').optional(),
      body: buildStringSchema().describe('Text that the response to `path` must contain.').optional(),
      within: buildDurationSchema()
        .describe('The time limit. Default: 5s for `path`, 10m for `workflow` and `job`.')
        .optional(),
      at: buildEnumSchema(['start'])
        .describe('With `start`, a workflow or Job runs only once, before the canary gets traffic.')
        .optional(),
      port: z
        .union([z.number(), z.string()], { error: createTypeErrorFormatter('a port such as `8080`') })
        .describe('The port number or container port name for `path`. Default: the port of the Service.')
        .optional(),
    },
    { error: createTypeErrorFormatter('a path such as `/healthz`, or a map with `path`, `workflow` or `job`') },
  )
  .meta({ oneOf: [{ required: ['path'] }, { required: ['workflow'] }, { required: ['job'] }] });

const LOAD_SCHEMA = z
  .strictObject(
    {
      path: buildStringSchema().describe('The HTTP path, such as `/api/orders?limit=1`.').optional(),
      method: buildStringSchema().describe('GET, HEAD, POST, PUT, PATCH or DELETE. Default: GET.').optional(),
      body: buildStringSchema().describe('The request body.').optional(),
      rate: buildIntegerSchema(1)
        .describe('Requests per second to each version. Entries without it share 5.')
        .optional(),
      status: CHECK_SCHEMA.shape.status,
      within: buildDurationSchema().describe('The timeout, at most 30s. Default: 5s.').optional(),
      port: CHECK_SCHEMA.shape.port,
      'min-size': buildIntegerSchema(0)
        .describe("The smallest healthy body in bytes. Default: a quarter of stable's.")
        .optional(),
      latency: buildBooleanSchema().describe("Compare the latency with stable's. Default: true.").optional(),
    },
    { error: createTypeErrorFormatter('a path such as `/api/orders`, or a map with `path`') },
  )
  .meta({ required: ['path'] });

const NO_CHECKS_MESSAGE = '`checks` is empty';

const buildInputSchema = (name: InputName): z.ZodType => {
  const { type, allowed }: InputDefinition = getInputDefinition(name);
  if (name === 'metrics') return METRICS_SCHEMA;
  if (name === 'steps') return STEPS_SCHEMA;
  if (name === 'checks') return z.union([z.string(), z.array(z.union([z.string(), CHECK_SCHEMA])).min(1)]);
  if (name === 'load') return z.union([z.string(), z.array(z.union([z.string(), LOAD_SCHEMA])).min(1)]);
  if (name === 'weights') return buildWeightListSchema();
  if (name === 'until') return buildUntilInputSchema();
  if (name === 'promote-at') return buildPromoteAtSchema();
  if (type === 'list') return buildStringListSchema();
  if (type === 'duration') return buildDurationSchema();
  if (name === 'require-evidence') return buildMultiplierSchema();
  if (type === 'number') return buildCountSchema();
  if (name === 'scrape') return buildScrapeEndpointSchema();
  if (allowed === null) return buildStringSchema();
  const [firstValue, ...otherValues] = allowed;
  if (firstValue === undefined) return buildStringSchema();
  const enumSchema = buildEnumSchema([firstValue, ...otherValues]);
  if (!allowed.includes('true')) return enumSchema;
  return allowed.length === 2
    ? buildBooleanOrStringSchema()
    : z.union([z.boolean(), enumSchema], { error: createTypeErrorFormatter(`one of ${allowed.join(', ')}`) });
};

/** The schema of each key that the config file may contain. */
const FILE_KEY_SCHEMAS: Readonly<Record<string, z.ZodType>> = Object.fromEntries(
  INPUT_NAMES.filter((name) => getInputDefinition(name).inConfigFile).map((name) => [
    name,
    buildInputSchema(name).describe(formatInputHelp(getInputDefinition(name))),
  ]),
);

export const FILE_KEY_NAMES: readonly string[] = Object.keys(FILE_KEY_SCHEMAS);
export const METRIC_KEYS: readonly string[] = Object.keys(METRIC_SCHEMA.shape);
export const CHECK_KEYS: readonly string[] = Object.keys(CHECK_SCHEMA.shape);
export const LOAD_KEYS: readonly string[] = Object.keys(LOAD_SCHEMA.shape);
export const STEP_KEYS: readonly string[] = ['weight', 'interval', 'approval'];

/** The schemas used for validation. They apply after bare paths in `checks` and `load` have been expanded to maps. */
const VALIDATION_SCHEMAS: Readonly<Record<string, z.ZodType>> = {
  ...FILE_KEY_SCHEMAS,
  checks: z
    .array(CHECK_SCHEMA, { error: createTypeErrorFormatter('a list of paths and workflows') })
    .min(1, { error: NO_CHECKS_MESSAGE }),
  load: z
    .array(LOAD_SCHEMA, { error: createTypeErrorFormatter('a list of paths') })
    .min(1, { error: '`load` is empty' }),
};

/** Builds the config file's JSON Schema, which editors use for completion and validation. */
export const buildConfigJsonSchema = (): Record<string, unknown> => {
  const shapes = Object.fromEntries(Object.entries(FILE_KEY_SCHEMAS).map(([key, shape]) => [key, shape.optional()]));
  const schema = z.toJSONSchema(z.strictObject(shapes), { target: 'draft-7' });
  const properties = { ...schema.properties, ...buildOverridesSchemas(FILE_KEY_NAMES) };
  return { ...schema, properties, title: 'Canary Rollout configuration' };
};

/**
 * Validates an input against its schema, and returns errors for wrong types, invalid enum values and missing keys.
 * Unknown keys are not reported here.
 */
export const checkInputTypes = (name: string, tree: Tree): readonly ConfigFinding[] => {
  const shape = VALIDATION_SCHEMAS[name];
  const result = shape?.safeParse(toPlainData(tree));
  if (result === undefined || result.success) return [];
  return result.error.issues
    .filter((issue) => issue.code !== 'unrecognized_keys')
    .map((issue) => {
      const node = findNodeAtPath(tree, issue.path);
      const path = issue.path.reduce<string>(
        (parentPath, key) => appendKeyPath(parentPath, typeof key === 'number' ? key : String(key)),
        tree.place.path,
      );
      const lastKey = issue.path.at(-1);
      const parent = findNodeAtPath(tree, issue.path.slice(0, -1));
      const isKeyMissing =
        typeof lastKey === 'string' && node === parent && node.kind === 'map' && !hasKey(node, lastKey);
      return createConfigFinding(
        'invalid-type',
        { ...node.place, path },
        isKeyMissing ? `\`${lastKey}\` is missing` : issue.message,
      );
    });
};

const hasKey = (tree: MapTree, key: string): boolean => tree.entries.some((entry) => entry.key === key);
