import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { parse } from 'yaml';
import { METRICS_VENDORS } from '../../../../src/providers/vendors/index.ts';
import { CANARY, openStore, readInputs, STABLE, standIn } from '../../../conformance/count-store-subject.ts';
import { ALB_UNANSWERED, STORE_KEY, usageOf } from '../../../sandbox/stores/usages.ts';

type Inputs = Readonly<Record<string, string>>;

const examplesOf = (name: string): readonly Inputs[] => {
  const page = readFileSync(join(import.meta.dirname, `../../../../docs/metrics/${name}.md`), 'utf8');
  return [...page.matchAll(/^```yaml\n(.*?)^```$/gms)].map(([, text = '']) => {
    const workflow = parse(text.replace(/\$\{\{[^{}]*\}\}/g, STORE_KEY));
    const inputs: Inputs = workflow.with ?? workflow.steps[0].with;
    return Object.fromEntries(Object.entries(inputs).filter(([key]) => /^(?:store|metrics)/.test(key)));
  });
};

const EXAMPLES = METRICS_VENDORS.flatMap(({ name }) =>
  examplesOf(name).map((inputs, index) => ({ name, index, inputs })),
);

test.each(EXAMPLES)('example $index of $name is accepted without a warning', ({ inputs }) => {
  expect(readInputs(inputs)).toMatchObject({ spec: {}, warnings: [] });
});

test.each(EXAMPLES)('example $index of $name counts the failures in its mock', async ({ name, inputs }) => {
  const [errors] = parse(inputs['metrics'] ?? '');
  // Cloud logins have tests of their own: there the mock's key is used.
  const headers = inputs['store-login'] === undefined && { 'store-headers': inputs['store-headers'] ?? '' };
  const settings = inputs['store-settings'] ?? '';
  const store = openStore({
    ...standIn(name),
    inputs: { ...headers, 'store-settings': settings, metrics: JSON.stringify([errors]) },
  });
  await store.add(
    [STABLE, CANARY, CANARY, CANARY].map((pod, at) => ({
      at: store.origin,
      pod,
      code: at < 2 ? 200 : 500,
      latencyMs: 5,
    })),
  );

  const totals = (await store.counts(1)).map(
    (sample) =>
      sample.kind === 'counters' && [sample.requests, sample.failures].map(([one]) => one?.points.at(-1)?.[1] ?? 0),
  );
  expect(totals).toEqual([
    [1, 0],
    [3, 2],
  ]);
});

test.each(METRICS_VENDORS)('the page of $name shows the queries that whole releases are tested with', ({ name }) => {
  const { requests, failures, query } = usageOf(name);

  expect(parse(examplesOf(name)[0]?.['metrics'] ?? '')).toMatchObject([
    { requests, failures },
    ...(name === 'cloudwatch' ? [ALB_UNANSWERED] : []),
    { query },
  ]);
});
