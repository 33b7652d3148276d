import { expect, test } from 'vitest';
import { checkReadability } from './readability.ts';

const REPORT = `### 🔴 checkout: rolled back: latency too high
- **What failed**: Mean latency: canary 220 ms, stable 110 ms.
- **Impact**: **184 user requests went to the slow canary**.

| | Weight | Error rate<br><sub>canary · stable</sub> | Latency, mean<br><sub>canary · stable</sub> | Verdict |
| :-: | -: | :- | :- | :- |
| ✅ | 5% | 0.2% · 0% | 120 ms · 110 ms | passed |
| ❌ | **10%** | 0% · 0% | **220 ms** · 110 ms | failed on latency |

<details>Evidence score 62</details>`;

test.each([
  ['a clear report', '', '', 0],
  ['a failed row with equal values', '**220 ms**', '**110 ms**', 1],
  ['a passed row with a high error rate', '0.2%', '9%', 1],
  [
    'no harm from a slowdown',
    '**184 user requests went to the slow canary**',
    '**0 user requests failed** out of 184',
    1,
  ],
  ['a score at the top', 'stable 110 ms.', 'stable 110 ms. Evidence score 62.', 1],
])('the audit reads %s', (_name, from, to, faultCount) => {
  expect(checkReadability(REPORT.replace(from, to))).toHaveLength(faultCount);
});
