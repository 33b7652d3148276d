import { describe, expect, test } from 'vitest';
import { DEFAULT_CONFIG_PATHS, findWorkspacePathProblem } from '../../../../src/config/text/path.ts';
import type { Position } from '../../../../src/findings/finding.ts';
import { createConfigFinding, formatFindingWithPosition, getInputPosition } from '../../../../src/findings/position.ts';

describe('the path of the config file', () => {
  test.each([...DEFAULT_CONFIG_PATHS, 'canary.yml', './deploy/canary.yml', 'a/..b/c.yml', 'déploiement/canary.yml'])(
    '%s is inside the workspace',
    (path) => {
      expect(findWorkspacePathProblem(path)).toBeNull();
    },
  );

  test.each([
    '',
    '/etc/passwd',
    '../canary.yml',
    'a/../../b.yml',
    'a\\..\\b.yml',
    '\\\\host\\share.yml',
    'C:\\canary.yml',
    'c:canary.yml',
    '~/canary.yml',
    'file:///etc/passwd',
    'https://example.com/canary.yml',
    '.git/config',
    'a\nb.yml',
  ])('%j is refused', (path) => {
    expect(findWorkspacePathProblem(path)).toMatch(/\S/);
  });
});

describe('a finding as a line', () => {
  const at = { file: '.github/canary.yml', line: 14, column: 9, path: 'metrics[1]' };
  const line = (place: Position, message = 'm'): string =>
    formatFindingWithPosition(createConfigFinding('invalid-steps', place, message));

  test('names file, line and column as far as they are known, and its rule', () => {
    expect(line(at)).toBe('.github/canary.yml:14:9: m [invalid-steps]');
    expect(line({ ...at, column: null })).toBe('.github/canary.yml:14: m [invalid-steps]');
    expect(line(getInputPosition('weights'))).toBe('weights: m [invalid-steps]');
  });

  test('is one line whatever the message holds', () => {
    expect(line(at, 'a\r\n::error::b\u001b[31m\u2028c\u202ed')).toBe(
      '.github/canary.yml:14:9: a ::error::b [31m c d [invalid-steps]',
    );
  });
});
