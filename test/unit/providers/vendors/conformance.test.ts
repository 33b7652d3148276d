import { globSync, readFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { METRICS_VENDORS } from '../../../../src/providers/vendors/index.ts';
import { SHAPES } from '../../../conformance/count-store.ts';
import {
  type Behind,
  openStore,
  type Recording,
  requestText,
  standIn,
} from '../../../conformance/count-store-subject.ts';

for (const { name } of METRICS_VENDORS)
  describe(`store ${name}, before its stand-in,`, () => {
    for (const { says, trouble, run } of SHAPES) test(says, () => run(openStore(standIn(name, trouble))));
  });

// `RECORD=1 npm run e2e -- stores --only shapes` writes them anew.
for (const file of globSync(join(import.meta.dirname, 'recorded/*.json'))) {
  const name = basename(file, '.json');
  const { origin, shapes } = JSON.parse(readFileSync(file, 'utf8')) as Recording;
  describe(`store ${name}, with recorded answers,`, () => {
    for (const shape of SHAPES.filter(({ trouble }) => trouble === undefined))
      test(shape.says, () => {
        const left = [...(shapes[shape.name] ?? [])];
        const answer: Behind['answer'] = async (call) => {
          const next = left.shift() ?? expect.fail('no further answer is recorded');
          expect(requestText(call)).toBe(next.request);
          return next;
        };
        return shape.run(openStore({ ...standIn(name), origin, namespace: `shape-${shape.name}`, answer }));
      });
  });
}
