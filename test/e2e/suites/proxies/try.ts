// Runs the `proxies` suite without a stack. First run `test/e2e/stack/build.sh proxies` once.
//
// Usage: node test/e2e/suites/proxies/try.ts [--full] [--only PART_OF_A_NAME]

import { parseArgs } from 'node:util';
import { createResultRecorder } from '../../harness/claims.ts';
import { runProxiesSuite } from './index.ts';

const { values } = parseArgs({
  options: { full: { type: 'boolean', default: false }, only: { type: 'string', multiple: true, default: [] } },
});
const recorder = createResultRecorder(console.log);
await runProxiesSuite({ claims: recorder.of('proxies'), ...values });
console.log(`${recorder.passed()} passed, ${recorder.failed()} failed`);
process.exit(recorder.failed() === 0 ? 0 : 1);
