import { expect, test } from 'vitest';
import { listRepositoryFiles, readRepositoryFile, stripSourceComments } from '../../scripts/sources.ts';

/** These folders write for one front end, for GitHub, or for the manual. */
const SINGLE_READER_PATH = /^src\/(front-ends|adapters\/github|migrate|base\/findings\/catalog|config\/inputs)\//;

/** A terminal has no workflow steps or jobs, and no `command` input. A Kubernetes Job is capitalised. */
const WORKFLOW_PHRASE = /(earlier|checkout|separate) step|\b[Nn]o job\b|between jobs|`command: [a-z]/g;

test('messages that the CLI prints too do not assume a workflow', () => {
  const files = listRepositoryFiles('src/**/*.ts').filter((file) => !SINGLE_READER_PATH.test(file));
  const matches = files.flatMap((file) =>
    [...stripSourceComments(readRepositoryFile(file)).matchAll(WORKFLOW_PHRASE)].map(([text]) => `${file}: ${text}`),
  );

  expect(matches).toEqual([]);
});
