// Saves the examples in the docs of a released version, with what its parser made of them, so that tests can check that
// later versions read them alike. The checkout needs its node_modules.
//
//    node test/released/capture-docs.ts <release> <a checkout of the release>
//
// Forms that the docs describe only in words are listed beforehand in <release>/docs/prose.yaml. Read the examples that
// this script prints as not accepted: each is another tool's setting, an incomplete form, or a mistake in the docs.
import { globSync, readFileSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { parse, stringify } from 'yaml';
import { asYamlList, asYamlMap, isCanaryRolloutAction, isYamlMap } from '../contract/examples.ts';
import {
  type CapturedDocExample,
  createExampleReader,
  type DocExample,
  type ExampleInputs,
  importFromCheckout,
} from './doc-examples.ts';

const [release = '', checkoutPath = ''] = process.argv.slice(2);
const checkout = resolve(checkoutPath);
const folder = join(import.meta.dirname, release, 'docs');

const { documentedExamples, repositoryWorkflows } = await importFromCheckout<typeof import('../contract/examples.ts')>(
  checkout,
  'test/contract/examples.ts',
);
const { INPUTS } = await importFromCheckout<typeof import('../../src/config/inputs/inputs.ts')>(
  checkout,
  'src/config/inputs/inputs.ts',
);
const { FILE_KEY_NAMES, METRIC_KEYS } = await importFromCheckout<
  typeof import('../../src/config/inputs/config-file-shape.ts')
>(checkout, 'src/config/inputs/config-file-shape.ts');

const readFiles = (...patterns: readonly string[]): readonly (readonly [file: string, text: string])[] =>
  globSync([...patterns], { cwd: checkout })
    .sort()
    .map((file) => [file, readFileSync(join(checkout, file), 'utf8')]);

/** The first pattern that matches a workflow expression or a Helm value gives its sample value, unless it has a default. */
const SAMPLE_VALUES: readonly (readonly [pattern: RegExp, value: string])[] = [
  [/WEBHOOK/, 'https://hooks.example/key'],
  [/PAGERDUTY/, 'k'.repeat(32)],
  [/_CA\b|CA_BUNDLE/, '-----BEGIN CERTIFICATE-----\nAAAA\n-----END CERTIFICATE-----'],
  [/secrets\./, 'sample-secret'],
  [/inputs\.command/, 'resume'],
  [/skip-?analysis/i, 'false'],
  [/weights/, '5, 20, 50'],
  [/interval/, '2m'],
  [/prometheus/, 'service://monitoring/prometheus:9090'],
  [/matrix\.cluster/, 'eu-west'],
  [/outputs\.services/, '["cart","checkout"]'],
  [/matrix\.service|deployment/, 'checkout'],
  [/inputs\.image/, 'a/b:2'],
  [/repository\.name/, 'Shop'],
];

const fillExpressions = (text: string): string =>
  text.replace(
    /\$\{\{(.*?)\}\}|\{\{ (\.Values.*?) \}\}|\$([A-Z_]+)(?=[":])/gs,
    (expression) =>
      /\|\| '([^']*)' *\}\}$/.exec(expression)?.[1] ??
      SAMPLE_VALUES.find(([pattern]) => pattern.test(expression))?.[1] ??
      'v1',
  );

const toInputs = (values: unknown): ExampleInputs =>
  Object.fromEntries(Object.entries(asYamlMap(values)).map(([name, value]) => [name, fillExpressions(String(value))]));

/** Finds the `with:` of this action's steps at any depth, and a `with:` that stands alone. */
const listWithBlocks = (node: unknown): readonly unknown[] => {
  const { uses = './', with: inputs } = asYamlMap(node);
  if (inputs !== undefined) return isCanaryRolloutAction(String(uses)) ? [inputs] : [];
  return (isYamlMap(node) ? Object.values(node) : asYamlList(node)).flatMap(listWithBlocks);
};

const listConfigFileExamples = (where: string, file: string): readonly DocExample[] => {
  const { environments, services } = asYamlMap(parse(file));
  const deployments = services === undefined ? [''] : Object.keys(asYamlMap(services));
  return deployments.flatMap((deployment) =>
    ['', ...Object.keys(asYamlMap(environments))].map((environment) => ({
      where,
      inputs: { deployment, environment },
      file,
    })),
  );
};

const listYamlExamples = (): readonly DocExample[] => {
  const examples: DocExample[] = [];
  for (const { where, text, document } of [...documentedExamples, ...repositoryWorkflows]) {
    for (const block of listWithBlocks(document)) examples.push({ where, inputs: toInputs(block) });
    const [firstEntry = {}] = asYamlList(document).map(asYamlMap);
    if (Object.keys(firstEntry).some((key) => METRIC_KEYS.includes(key)) && !('run' in firstEntry))
      examples.push({ where, inputs: { metrics: text } });
    if (Object.keys(asYamlMap(document)).some((key) => FILE_KEY_NAMES.includes(key)))
      examples.push(...listConfigFileExamples(where, text));
  }
  for (const [file, text] of readFiles('examples/*/.github/canary.yml'))
    examples.push(...listConfigFileExamples(file, text));
  return examples;
};

/** action.yml and docs/reference/inputs.md are generated from the table of inputs. */
const listInputTableExamples = (): readonly DocExample[] =>
  INPUTS.flatMap(({ name, example, defaultValue, allowed }) =>
    [example, defaultValue ?? example, ...(allowed ?? [])].map((value) => ({
      where: `docs/reference/inputs.md, ${name}`,
      inputs: toInputs({ [name]: value }),
    })),
  );

const splitArguments = (line: string): readonly string[] =>
  [...fillExpressions(line).matchAll(/"([^"]*)"|'([^']*)'|(\S+)/g)].map(([, ...forms]) => forms.join(''));

const CLI_COMMAND =
  /canary-rollout ((?:init|plan|run|status|history|pause|resume|promote|abort|rollback|sweep|rbac|kubeconfig)\b(?:\\\n|[^`|>#\n])*)/g;

/** Lists the CLI commands of a page, and its inline code such as `drain: 2m`, `ceiling: 1%` and `httproute/NAME`. */
const listInlineExamples = (page: string, text: string): readonly DocExample[] => {
  const examples: DocExample[] = [];
  for (const [, line = ''] of text.matchAll(CLI_COMMAND))
    examples.push({ where: page, args: splitArguments(line.replace(/\\\n|' \}$/g, '')) });
  for (const [code, key = '', written = ''] of text.matchAll(/`([a-z-]+): ([^`]+)`/g)) {
    const [where, value] = [`${page}, ${code}`, written.replace(/\bNAME\b/, 'checkout').replace(/^'(.*)'$/, '$1')];
    if (INPUTS.some(({ name }) => name === key)) examples.push({ where, inputs: { [key]: value } });
    else if (key === 'preset') examples.push({ where, inputs: { metrics: `- preset: ${value}` } });
    else if (METRIC_KEYS.includes(key) && key !== 'name') {
      const isQueryKey = /^(?:min|max|unit|fail|every)/.test(key);
      const metric = isQueryKey ? 'name: a\n  query: max(a{pod=~"{{pods}}"})' : 'preset: auto';
      examples.push({ where, inputs: { metrics: `- ${metric}\n  ${key}: ${value}` } });
    }
  }
  for (const [code, kind] of page.startsWith('docs/routers/') ? text.matchAll(/`([a-z]+)\/NAME`/g) : [])
    examples.push({ where: `${page}, ${code}`, inputs: { route: `${kind}/checkout` } });
  return examples;
};

const listContainerExamples = (): readonly DocExample[] =>
  readFiles('examples/in-cluster/sweep.yaml', 'examples/in-cluster/chart/templates/canary.yaml').map(
    ([where, text]) => ({ where, args: parse(fillExpressions(/args:\n((?: +- .*\n)+)/.exec(text)?.[1] ?? '')) }),
  );

/** What the docs leave out of a fragment, such as the `prometheus` that its `metrics` need. */
const { contexts, examples: proseExamples } = parse(readFileSync(join(folder, 'prose.yaml'), 'utf8')) as {
  readonly contexts: readonly Omit<DocExample, 'where'>[];
  readonly examples: readonly DocExample[];
};

const reader = await createExampleReader(checkout);

/** Completes an example with the first context in which the release accepts it. */
const captureExample = async ({ where, ...example }: DocExample): Promise<CapturedDocExample | null> => {
  for (const context of [{}, ...contexts]) {
    const completed = { where, ...context, ...example, inputs: { ...context.inputs, ...example.inputs } };
    const { errors, values } = await reader.read(completed);
    if (errors.length === 0) return { ...completed, meaning: reader.withoutDefaults(values) };
  }
  console.log(`Not accepted: ${where}: ${(await reader.read(example)).errors[0]}`);
  return null;
};

const pages = readFiles('README.md', 'SECURITY.md', 'CHANGELOG.md', 'action.yml', '{docs,examples}/**/*.md');
const allExamples = [
  ...listYamlExamples(),
  ...listInputTableExamples(),
  ...pages.flatMap(([page, text]) => listInlineExamples(page, text)),
  ...listContainerExamples(),
  ...proseExamples,
];

const seenExamples = new Set<string>();
const captured: CapturedDocExample[] = [];
for (const example of allExamples) {
  const key = JSON.stringify([example.inputs, example.file, example.args]);
  const result = seenExamples.has(key) ? null : await captureExample(example);
  seenExamples.add(key);
  if (result !== null) captured.push(result);
}
writeFileSync(join(folder, 'examples.yaml'), stringify(captured, { lineWidth: 0, aliasDuplicateObjects: false }));
console.log(`Saved ${captured.length} examples`);
