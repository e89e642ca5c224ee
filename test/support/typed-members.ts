import { readFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import {
  API,
  SignatureKind,
  SymbolFlags,
  type Checker,
  type Project,
  type Symbol as TsSymbol,
  type Type,
} from 'typescript/sync';

// Recursive types such as stages would never end.
const MAX_STEPS = 7;
const CONTAINER = /^(Promise|(Readonly)?Array|Async\w+)$/;

const toPath = (file: string): string => fileURLToPath(new URL(`../../${file}`, import.meta.url));

/**
 * Lists what programs can reach from the package's exports, and the keys of the configuration file. In
 * `createMandate().start(0).pipeline`, `()` is the result of a call and `(0)` its first argument. `[]` is any key.
 */
export function listTypedMembers(): string[] {
  const { exports } = JSON.parse(readFileSync(toPath('package.json'), 'utf8')) as {
    exports: Record<string, { default?: string }>;
  };
  const api = new API({ cwd: toPath('') });
  try {
    const [project] = api.createSnapshot({ openProjects: [toPath('tsconfig.build.json')] }).getProjects();
    if (project === undefined) throw new Error('TypeScript did not open the project.');
    const members = new Members(project.checker);
    const library = Object.entries(exports).flatMap(([entry, { default: built }]) =>
      (built === undefined ? [] : listExports(project, built.replace(/dist(.*)js$/, 'src$1ts'))).flatMap((symbol) =>
        members.listFrom(symbol).map((member) => `library ${entry} ${symbol.name}${member}`),
      ),
    );
    const file = listExports(project, 'src/config/file.ts').filter(({ name }) => name === 'ConfigFile');
    return [...library, ...file.flatMap((symbol) => members.listFrom(symbol)).map((key) => `setting file${key}`)];
  } finally {
    api.close();
  }
}

function listExports({ program, checker }: Project, file: string): readonly TsSymbol[] {
  const source = program.getSourceFile(toPath(file));
  const module = source && checker.getSymbolAtLocation(source);
  if (module === undefined) throw new Error(`${file} is not a module.`);
  return checker.getExportsOfModule(module);
}

type Step = readonly [text: string, to: Type | undefined];

class Members {
  private readonly checker: Checker;
  // Each question to the compiler is a message to another process.
  private readonly steps = new Map<number, readonly Step[]>();

  constructor(checker: Checker) {
    this.checker = checker;
  }

  listFrom(exported: TsSymbol): string[] {
    const { checker } = this;
    const symbol = exported.flags & SymbolFlags.Alias ? checker.getAliasedSymbol(exported) : exported;
    const types = [
      symbol.flags & SymbolFlags.Value ? checker.getTypeOfSymbol(symbol) : undefined,
      symbol.flags & SymbolFlags.Type ? checker.getDeclaredTypeOfSymbol(symbol) : undefined,
    ];
    return ['', ...types.flatMap((type) => this.listPaths(type, []))].filter((path) => !/[)\]]$/.test(path));
  }

  /** Never takes a step twice, so that the paths do not depend on which types the compiler shares. */
  private listPaths(type: Type | undefined, taken: readonly string[]): string[] {
    if (type === undefined || taken.length === MAX_STEPS) return [];
    const paths = this.getSteps(type).flatMap(([step, to]) => {
      const isRepeated = !step.startsWith('(') && taken.includes(step);
      return [step, ...(isRepeated ? [] : this.listPaths(to, [...taken, step])).map((rest) => step + rest)];
    });
    return [...new Set(paths)];
  }

  private getSteps(type: Type): readonly Step[] {
    if (!this.steps.has(type.id)) {
      // A type such as Json contains itself.
      this.steps.set(type.id, []);
      this.steps.set(type.id, this.readSteps(type));
    }
    return this.steps.get(type.id) ?? [];
  }

  private readSteps(type: Type): readonly Step[] {
    const { checker } = this;
    if (type.isUnionType() || type.isIntersectionType()) return type.getTypes().flatMap((part) => this.getSteps(part));
    if (!type.isObjectType()) return [];
    if (type.isTypeReference() && CONTAINER.test(type.getSymbol()?.name ?? ''))
      return checker.getTypeArguments(type).flatMap((part, index) => (index === 0 ? this.getSteps(part) : []));
    const calls = [SignatureKind.Call, SignatureKind.Construct].flatMap((kind) =>
      checker.getSignaturesOfType(type, kind),
    );
    return [
      ...calls.flatMap((call): Step[] => [
        ['()', checker.getReturnTypeOfSignature(call)],
        ...call.getParameters().map((each, index): Step => [`(${index})`, checker.getTypeOfSymbol(each)]),
      ]),
      ...checker.getIndexInfosOfType(type).map(({ valueType }): Step => ['[]', valueType]),
      ...checker
        .getPropertiesOfType(type)
        .filter(isOwnMember)
        .map((member): Step => [`.${member.name}`, checker.getTypeOfSymbol(member)]),
    ];
  }
}

function isOwnMember({ name, declarations }: TsSymbol): boolean {
  const isForeign = declarations.length > 0 && declarations.every(({ path }) => path.includes('node_modules'));
  // Other names are private fields and symbols.
  return /^[a-z~]/i.test(name) && !isForeign;
}
