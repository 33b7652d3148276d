// Pins the JSON of the stored records that have no upgrade step. The compiler does not notice if a renamed field changes
// a stored key. A file in keys/ may gain an optional key. Any other change needs a step in src/base/stored/upgrade/.
import { expect, test } from 'vitest';
import { releaseRecordSchema as historyRecordSchema } from '../../../../src/adapters/history/release-record.ts';
import { replacedObjectsSchema } from '../../../../src/base/model/rollback-record.ts';
import { generatedDocumentsSchema, releaseRecordSchema } from '../../../../src/base/model/whole-release.ts';
import { SNAPSHOT_SCHEMA } from '../../../../src/report/page/snapshot.ts';
import { listSchemaKeys } from './schema-keys.ts';

test.each([
  ['release-record', releaseRecordSchema],
  ['rollback-record', replacedObjectsSchema],
  ['generated-values', generatedDocumentsSchema],
  ['history', historyRecordSchema],
  ['status-page', SNAPSHOT_SCHEMA],
])('the stored keys of `%s` are unchanged', async (name, schema) => {
  await expect(`${listSchemaKeys(schema).join('\n')}\n`).toMatchFileSnapshot(`keys/${name}.txt`);
});
