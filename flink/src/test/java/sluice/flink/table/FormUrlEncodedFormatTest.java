// SPDX-License-Identifier: Apache-2.0
package sluice.flink.table;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.apache.flink.table.api.DataTypes;
import org.apache.flink.table.api.ValidationException;
import org.apache.flink.table.data.GenericArrayData;
import org.apache.flink.table.data.GenericRowData;
import org.apache.flink.table.data.StringData;
import org.apache.flink.table.types.DataType;
import org.junit.jupiter.api.Test;

class FormUrlEncodedFormatTest {
  private static GenericArrayData array(String... values) {
    return new GenericArrayData(Arrays.stream(values).map(StringData::fromString).toArray());
  }

  /** A column is an array if its value is one, and else a text. */
  private static String encode(Map<String, Object> row) {
    DataTypes.Field[] fields = row.entrySet()
                                   .stream()
                                   .map(column
                                       -> DataTypes.FIELD(column.getKey(),
                                           column.getValue() instanceof GenericArrayData
                                               ? DataTypes.ARRAY(DataTypes.STRING())
                                               : DataTypes.STRING()))
                                   .toArray(DataTypes.Field[] ::new);
    Object[] values =
        row.values()
            .stream()
            .map(value -> value instanceof String text ? StringData.fromString(text) : value)
            .toArray();
    byte[] body = new FormUrlEncodedFormat()
                      .createRuntimeEncoder(null, DataTypes.ROW(fields))
                      .serialize(GenericRowData.of(values));
    return new String(body, StandardCharsets.US_ASCII);
  }

  private static Map<String, Object> row(Object... pairs) {
    Map<String, Object> row = new LinkedHashMap<>();
    for (int i = 0; i < pairs.length; i += 2) {
      row.put((String) pairs[i], pairs[i + 1]);
    }
    return row;
  }

  @Test
  void encodesNamesAndValuesAsBrowsersDo() {
    assertEquals("order_id=42&note=%E6%9D%B1%E4%BA%AC+%2B+pickup&tags=urgent&tags=gift"
            + "&categories=books%2Csale",
        encode(row("order_id", "42", "note", "\u6771\u4eac + pickup", "tags",
            array("urgent", "gift"), "categories", "books,sale")));
    assertEquals("items%5B%5D=book&items%5B%5D=pen&customer.name=Alice&a%5Bb%5D=100-0001",
        encode(row("items[]", array("book", "pen"), "customer.name", "Alice", "a[b]", "100-0001")));
    assertEquals("%E8%A1%A8%E7%A4%BA+name+%2B%26%3D=x%26y&json=%7B%22a%22%3A1%7D",
        encode(row("\u8868\u793a name +&=", "x&y", "json", "{\"a\":1}")));
  }

  @Test
  void nullIsOmittedAndAnEmptyTextIsNot() {
    assertEquals("order_id=43&note=",
        encode(row("order_id", "43", "note", "", "categories", null, "tags", array())));
    assertEquals("", encode(row("a", null, "b", array())));
    String message = assertThrows(
        IllegalArgumentException.class, () -> encode(row("tags", array("first", null, "last"))))
                         .getMessage();
    assertEquals("element 1 of the column 'tags' is null", message);
  }

  @Test
  void takesOnlyTextsAndListsOfThem() {
    for (DataType type : List.of(DataTypes.INT(), DataTypes.CHAR(8),
             DataTypes.ARRAY(DataTypes.INT()), DataTypes.ROW(DataTypes.FIELD("b", DataTypes.INT())),
             DataTypes.MAP(DataTypes.STRING(), DataTypes.STRING()),
             DataTypes.ARRAY(DataTypes.ARRAY(DataTypes.STRING())))) {
      DataType row = DataTypes.ROW(DataTypes.FIELD("a", type));
      String message = assertThrows(
          ValidationException.class, () -> new FormUrlEncodedFormat().checkColumns(row))
                           .getMessage();
      for (String word : new String[] {"form-urlencoded", "'a'",
               type.getLogicalType().asSummaryString(), "cast it to STRING"}) {
        assertTrue(message.contains(word), message);
      }
    }
  }
}
