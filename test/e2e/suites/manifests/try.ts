// The suite by itself, without a stack. Once before: test/e2e/real-node/build.sh helm
//
//   node test/e2e/suites/manifests/try.ts [--full] [--seed WORD]

import { parseArgs } from 'node:util';
import { createLedger } from '../../harness/claims.ts';
import { runManifests } from './index.ts';

const { values } = parseArgs({
  options: {
    full: { type: 'boolean', default: false },
    seed: { type: 'string', default: String(Math.floor(Date.now() / 1000) % 100_000) },
  },
});
const ledger = createLedger(console.log);
await runManifests({ claims: ledger.of('manifests'), ...values });
console.log(`${ledger.passed()} passed, ${ledger.failed()} failed`);
process.exit(ledger.failed() === 0 ? 0 : 1);
