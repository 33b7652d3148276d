let library;
for (const name of ["Matcher","MatcherInput","MatcherInputBase","RE2JS","RE2JSCompileException","RE2JSException","RE2JSFlagsException","RE2JSGroupException","RE2JSInternalException","RE2JSSyntaxException","RE2Set","re"])
  Object.defineProperty(exports, name, { enumerable: true, get: () => (library ??= require('./libraries/re2js.js'))[name] });
