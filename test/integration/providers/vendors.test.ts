import { globSync, readFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { METRICS_VENDORS } from '../../../src/adapters/providers/vendors/index.ts';
import { VENDOR_CONFORMANCE_CASES } from '../../conformance/count-store.ts';
import {
  createMockVendorBackend,
  createVendorUnderTest,
  formatVendorRequest,
  type VendorBackend,
  type VendorRecording,
} from '../../conformance/count-store-subject.ts';

for (const { name } of METRICS_VENDORS)
  describe(`vendor ${name} against its mock`, () => {
    for (const { description, trouble, run } of VENDOR_CONFORMANCE_CASES)
      test(description, () => run(createVendorUnderTest(createMockVendorBackend(name, trouble))));
  });

// To record these responses again, run `RECORD=1 npm run e2e -- stores --only shapes`.
for (const file of globSync(join(import.meta.dirname, 'recorded/*.json'))) {
  const name = basename(file, '.json');
  const { origin, shapes } = JSON.parse(readFileSync(file, 'utf8')) as VendorRecording;
  describe(`vendor ${name} against recorded responses`, () => {
    for (const testCase of VENDOR_CONFORMANCE_CASES.filter(({ trouble }) => trouble === undefined))
      test(testCase.description, () => {
        const remainingResponses = [...(shapes[testCase.name] ?? [])];
        const answer: VendorBackend['answer'] = async (call) => {
          const response = remainingResponses.shift() ?? expect.fail('no further answer is recorded');
          expect(formatVendorRequest(call)).toBe(response.request);
          return response;
        };
        return testCase.run(
          createVendorUnderTest({
            ...createMockVendorBackend(name),
            origin,
            namespace: `shape-${testCase.name}`,
            answer,
          }),
        );
      });
  });
}
