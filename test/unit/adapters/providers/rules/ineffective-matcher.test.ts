import { describe, expect, test } from 'vitest';
import { checkMatcherExcludesFailures } from '../../../../../src/adapters/providers/rules/ineffective-matcher.ts';
import { collectFindings } from '../../../../../src/base/findings/finding.ts';
import { stringWithFragments } from '../findings.ts';

const listAdvice = (matchers: string, labels: Record<string, string>) =>
  collectFindings((report) =>
    checkMatcherExcludesFailures('metric', `r{${matchers}}`, [{ labels, points: [] }], report),
  ).map(({ rule, advice }) => `${rule} ${advice}`);

describe('a matcher that is meant to exclude failures', () => {
  test.each([
    ['code!~"5.."', { http_code: '200' }, 'http_code'],
    ['code!~"5.."', {}, ''],
    ['code!="5xx"', { code: '200' }, '`code!~"5.."`'],
    ['code!="500"', { code: '2xx' }, '`code!~"5xx"`'],
  ])('rejects the matcher %s, which excludes no failures from series labelled %j', (matchers, labels, advice) => {
    expect(listAdvice(matchers, labels)).toEqual([stringWithFragments('selector-keeps-failures', advice)]);
  });

  test.each(['code!~"5.."', 'code!~"5..", status!~"5.."', 'error_code!~"5.."', 'path!="/healthz"', 'canary!~".+"'])(
    'accepts the matcher %s on series with a `code` label',
    (matchers) => {
      expect(listAdvice(matchers, { code: '200' })).toEqual([]);
    },
  );
});
