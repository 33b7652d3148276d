package shop;

import java.io.StringReader;
import java.io.StringWriter;
import javax.xml.transform.TransformerFactory;
import javax.xml.transform.stream.StreamResult;
import javax.xml.transform.stream.StreamSource;
import javax.xml.validation.SchemaFactory;

/**
 * Validates an order with an XML schema, and renders its documents with XSLT. One hot loop would be compiled during the
 * first request. This work is spread over many library methods, so the JIT compiler needs hundreds of requests.
 */
final class Invoice {
  private static final String ORDER = "<order>" + "<line sku='a-1' quantity='2' price='1.99'/>".repeat(3) + "</order>";
  private static final String SCHEMA = """
      <schema xmlns="http://www.w3.org/2001/XMLSchema">
        <element name="order"><complexType><sequence><element name="line" maxOccurs="unbounded"><complexType>
          <attribute name="sku" type="NMTOKEN"/>
          <attribute name="quantity" type="positiveInteger"/>
          <attribute name="price" type="decimal"/>
        </complexType></element></sequence></complexType></element>
      </schema>""";
  private static final String TEMPLATE = """
      <xsl:stylesheet version="1.0" xmlns:xsl="http://www.w3.org/1999/XSL/Transform">
        <xsl:template match="/order"><table><xsl:apply-templates select="line[@quantity > 0]"/></table></xsl:template>
        <xsl:template match="line">
          <tr id="{@sku}"><td><xsl:value-of select="format-number(@quantity * @price, '0.00')"/></td></tr>
        </xsl:template>
      </xsl:stylesheet>""";

  private static StreamSource read(String xml) {
    return new StreamSource(new StringReader(xml));
  }

  static String render(int documents) throws Exception {
    StringWriter html = new StringWriter();
    for (int i = 0; i < documents; i++) {
      SchemaFactory.newDefaultInstance().newSchema(read(SCHEMA)).newValidator().validate(read(ORDER));
      TransformerFactory.newDefaultInstance().newTransformer(read(TEMPLATE)).transform(read(ORDER), new StreamResult(html));
    }
    return html.toString();
  }
}
