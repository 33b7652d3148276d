// Runs the `manifests` suite without a stack. First run `test/e2e/real-node/build.sh helm` once.
//
// Usage: node test/e2e/suites/manifests/try.ts [--full] [--seed WORD]

import { parseArgs } from 'node:util';
import { createResultRecorder } from '../../harness/claims.ts';
import { runManifestsSuite } from './index.ts';

const { values } = parseArgs({
  options: {
    full: { type: 'boolean', default: false },
    seed: { type: 'string', default: String(Math.floor(Date.now() / 1000) % 100_000) },
  },
});
const recorder = createResultRecorder(console.log);
await runManifestsSuite({ claims: recorder.of('manifests'), ...values });
console.log(`${recorder.passed()} passed, ${recorder.failed()} failed`);
process.exit(recorder.failed() === 0 ? 0 : 1);
