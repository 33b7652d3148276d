import { expect, test } from 'vitest';
import { parse } from 'yaml';
import { findVendorDocs } from '../../../../../scripts/doc-sections.ts';
import { METRICS_VENDORS } from '../../../../../src/adapters/providers/vendors/index.ts';
import {
  CANARY_POD_NAME,
  createMockVendorBackend,
  createVendorUnderTest,
  parseVendorInputs,
  STABLE_POD_NAME,
} from '../../../../conformance/count-store-subject.ts';
import { ALB_UNANSWERED_METRIC, getProviderExample, PROVIDER_API_KEY } from '../../../../sandbox/stores/usages.ts';

type Inputs = Readonly<Record<string, string>>;

const readDocumentedExamples = (name: string): readonly Inputs[] => {
  const page = findVendorDocs(name).text;
  return [...page.matchAll(/^```yaml\n(.*?)^```$/gms)].map(([, text = '']) => {
    const workflow = parse(text.replace(/\$\{\{[^{}]*\}\}/g, PROVIDER_API_KEY));
    const inputs: Inputs = workflow.with ?? workflow.steps[0].with;
    return Object.fromEntries(Object.entries(inputs).filter(([key]) => /^(?:store|metrics)/.test(key)));
  });
};

const EXAMPLES = METRICS_VENDORS.flatMap(({ name }) =>
  readDocumentedExamples(name).map((inputs, index) => ({ name, index, inputs })),
);

test.each(EXAMPLES)('accepts documented example $index of $name without a warning', ({ inputs }) => {
  expect(parseVendorInputs(inputs)).toMatchObject({ spec: {}, warnings: [] });
});

test.each(EXAMPLES)(
  "documented example $index of $name counts the failures in the vendor's mock",
  async ({ name, inputs }) => {
    const [errors] = parse(inputs['metrics'] ?? '');
    // Cloud logins have their own tests, so examples with a login use the mock's API key instead.
    const headers = inputs['store-login'] === undefined && { 'store-headers': inputs['store-headers'] ?? '' };
    const settings = inputs['store-settings'] ?? '';
    const vendor = createVendorUnderTest({
      ...createMockVendorBackend(name),
      inputs: { ...headers, 'store-settings': settings, metrics: JSON.stringify([errors]) },
    });
    await vendor.add(
      [STABLE_POD_NAME, CANARY_POD_NAME, CANARY_POD_NAME, CANARY_POD_NAME].map((pod, at) => ({
        at: vendor.origin,
        pod,
        code: at < 2 ? 200 : 500,
        latencyMs: 5,
      })),
    );

    const totals = (await vendor.counts(1)).map(
      (sample) =>
        sample.kind === 'counters' &&
        [sample.requests, sample.failures].map(([series]) => series?.points.at(-1)?.[1] ?? 0),
    );
    expect(totals).toEqual([
      [1, 0],
      [3, 2],
    ]);
  },
);

test.each(METRICS_VENDORS)('the $name docs page shows the same queries that the release tests use', ({ name }) => {
  const { requests, failures, query } = getProviderExample(name);

  expect(parse(readDocumentedExamples(name)[0]?.['metrics'] ?? '')).toMatchObject([
    { requests, failures },
    ...(name === 'cloudwatch' ? [ALB_UNANSWERED_METRIC] : []),
    { query },
  ]);
});
