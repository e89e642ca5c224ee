import { CamelCasePlugin, type PluginTransformQueryArgs, type RootOperationNode } from 'kysely';

/**
 * Columns are snake_case in the database and camelCase in the code. Kysely's plug-in would copy the whole tree of each
 * query to rename them, so it converts only rows, and the query compilers call `toColumn`.
 */
class ColumnNames extends CamelCasePlugin {
  override transformQuery({ node }: PluginTransformQueryArgs): RootOperationNode {
    return node;
  }

  toColumn(name: string): string {
    return this.snakeCase(name);
  }
}

export const COLUMN_NAMES = new ColumnNames();
