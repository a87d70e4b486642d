<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0"
         xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>io.meshd</groupId>
    <artifactId>meshd</artifactId>
    <version>0.4.0</version>
  </parent>
  <artifactId>meshd-library</artifactId>
  <name>meshd: library</name>
  <description>Makes a Java program a host of a mesh. Holds its libraries under other names, so no BOM changes them.</description>
  <properties>
    <examples.repository>${maven.multiModuleProjectDirectory}/.build/examples-repository</examples.repository>
  </properties>
  <dependencies>
    <dependency>
      <!-- Its native code knows the names of its classes, so it cannot be relocated. Without it, the JDK alone serves. -->
      <groupId>net.java.dev.jna</groupId>
      <artifactId>jna</artifactId>
      <scope>runtime</scope>
    </dependency>
    <!-- These two are inside the jar; "optional" keeps them and their dependencies out of the user's build. -->
    <dependency>
      <groupId>io.meshd</groupId>
      <artifactId>meshd-daemon</artifactId>
      <version>${project.version}</version>
      <optional>true</optional>
    </dependency>
    <dependency>
      <groupId>org.slf4j</groupId>
      <artifactId>slf4j-jdk14</artifactId>
      <scope>runtime</scope>
      <optional>true</optional>
    </dependency>
    <dependency>
      <groupId>io.meshd</groupId>
      <artifactId>meshd-daemon</artifactId>
      <version>${project.version}</version>
      <type>test-jar</type>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>io.meshd</groupId>
      <artifactId>meshd-protocol</artifactId>
      <version>${project.version}</version>
      <type>test-jar</type>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>io.meshd</groupId>
      <artifactId>meshd-netio</artifactId>
      <version>${project.version}</version>
      <type>test-jar</type>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>io.meshd</groupId>
      <artifactId>meshd-operator</artifactId>
      <version>${project.version}</version>
      <type>test-jar</type>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>com.squareup.okhttp3</groupId>
      <artifactId>okhttp-jvm</artifactId>
      <version>5.5.1</version>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>org.apache.httpcomponents.client5</groupId>
      <artifactId>httpclient5</artifactId>
      <version>5.7</version>
      <scope>test</scope>
    </dependency>
  </dependencies>
  <build>
    <resources>
      <resource>
        <directory>${maven.multiModuleProjectDirectory}</directory>
        <includes>
          <include>LICENSE</include>
        </includes>
        <targetPath>META-INF/licences</targetPath>
      </resource>
      <resource>
        <directory>${maven.multiModuleProjectDirectory}/packaging/deb</directory>
        <includes>
          <include>copyright</include>
        </includes>
        <targetPath>META-INF/licences</targetPath>
      </resource>
    </resources>
    <plugins>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-dependency-plugin</artifactId>
        <executions>
          <execution>
            <id>unpack-licences</id>
            <phase>prepare-package</phase>
            <goals>
              <goal>unpack-dependencies</goal>
            </goals>
            <configuration>
              <includeScope>runtime</includeScope>
              <excludeGroupIds>io.meshd,net.java.dev.jna,org.jline,org.webjars.npm,com.google.zxing</excludeGroupIds>
              <includes>META-INF/*LICENSE*,META-INF/NOTICE*</includes>
              <useSubDirectoryPerArtifact>true</useSubDirectoryPerArtifact>
              <outputDirectory>${project.build.outputDirectory}/META-INF/licences</outputDirectory>
            </configuration>
          </execution>
        </executions>
      </plugin>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-jar-plugin</artifactId>
        <configuration>
          <!-- Otherwise a second build would take the result of the first for its input. -->
          <forceCreation>true</forceCreation>
        </configuration>
      </plugin>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-shade-plugin</artifactId>
        <executions>
          <execution>
            <goals>
              <goal>shade</goal>
            </goals>
            <configuration>
              <createDependencyReducedPom>false</createDependencyReducedPom>
              <artifactSet>
                <!-- The terminal, the plots, QR codes and tar serve commands that a program never runs. -->
                <excludes>
                  <exclude>net.java.dev.jna:*</exclude>
                  <exclude>org.jline:*</exclude>
                  <exclude>org.webjars.npm:*</exclude>
                  <exclude>com.google.zxing:*</exclude>
                  <exclude>org.apache.commons:*</exclude>
                  <exclude>commons-io:*</exclude>
                  <exclude>commons-codec:*</exclude>
                  <exclude>org.jspecify:*</exclude>
                </excludes>
              </artifactSet>
              <filters>
                <filter>
                  <!-- Nothing else, so no service of Reactor or Jackson announces itself to the program's libraries. -->
                  <artifact>*:*</artifact>
                  <includes>
                    <include>**/*.class</include>
                    <include>io/meshd/**/*.properties</include>
                    <include>META-INF/licences/**</include>
                    <include>META-INF/native/*.so</include>
                    <include>META-INF/services/org.slf4j.spi.SLF4JServiceProvider</include>
                  </includes>
                  <excludes>
                    <exclude>module-info.class</exclude>
                    <exclude>META-INF/versions/**</exclude>
                    <exclude>org/bouncycastle/jcajce/**</exclude>
                    <exclude>org/bouncycastle/jce/**</exclude>
                    <exclude>org/bouncycastle/x509/**</exclude>
                    <exclude>org/bouncycastle/pqc/jcajce/**</exclude>
                  </excludes>
                </filter>
              </filters>
              <transformers>
                <transformer implementation="org.apache.maven.plugins.shade.resource.ServicesResourceTransformer"/>
              </transformers>
              <relocations>
                <relocation>
                  <pattern>io.netty.</pattern>
                  <shadedPattern>io.meshd.shaded.io.netty.</shadedPattern>
                </relocation>
                <relocation>
                  <!-- Netty derives the name of its native library from that of its package. -->
                  <pattern>META-INF/native/libnetty</pattern>
                  <shadedPattern>META-INF/native/libio_meshd_shaded_netty</shadedPattern>
                </relocation>
                <relocation>
                  <pattern>io.scalecube.</pattern>
                  <shadedPattern>io.meshd.shaded.io.scalecube.</shadedPattern>
                </relocation>
                <relocation>
                  <pattern>io.prometheus.</pattern>
                  <shadedPattern>io.meshd.shaded.io.prometheus.</shadedPattern>
                </relocation>
                <relocation>
                  <pattern>reactor.</pattern>
                  <shadedPattern>io.meshd.shaded.reactor.</shadedPattern>
                </relocation>
                <relocation>
                  <pattern>org.reactivestreams.</pattern>
                  <shadedPattern>io.meshd.shaded.org.reactivestreams.</shadedPattern>
                </relocation>
                <relocation>
                  <pattern>org.slf4j.</pattern>
                  <shadedPattern>io.meshd.shaded.org.slf4j.</shadedPattern>
                </relocation>
                <relocation>
                  <!-- Its system properties, which name the program's back end. -->
                  <pattern>slf4j.</pattern>
                  <shadedPattern>io.meshd.shaded.slf4j.</shadedPattern>
                </relocation>
                <relocation>
                  <pattern>org.bouncycastle.</pattern>
                  <shadedPattern>io.meshd.shaded.org.bouncycastle.</shadedPattern>
                </relocation>
                <relocation>
                  <pattern>org.apache.commons.cli.</pattern>
                  <shadedPattern>io.meshd.shaded.org.apache.commons.cli.</shadedPattern>
                </relocation>
                <relocation>
                  <pattern>tools.jackson.</pattern>
                  <shadedPattern>io.meshd.shaded.tools.jackson.</shadedPattern>
                </relocation>
                <relocation>
                  <pattern>com.fasterxml.</pattern>
                  <shadedPattern>io.meshd.shaded.com.fasterxml.</shadedPattern>
                </relocation>
              </relocations>
            </configuration>
          </execution>
        </executions>
      </plugin>
      <plugin>
        <groupId>org.moditect</groupId>
        <artifactId>moditect-maven-plugin</artifactId>
        <executions>
          <execution>
            <phase>package</phase>
            <goals>
              <goal>add-module-info</goal>
            </goals>
            <configuration>
              <jvmVersion>base</jvmVersion>
              <overwriteExistingFiles>true</overwriteExistingFiles>
              <module>
                <moduleInfoSource>
                  module io.meshd.library {
                    exports io.meshd.library;
                    exports io.meshd.node.embed;
                    exports io.meshd.identity;
                    exports io.meshd.protocol;
                    requires java.logging;
                    requires java.management;
                    requires java.naming;
                    requires java.xml;
                    requires jdk.net;
                    requires jdk.unsupported;
                    requires static com.sun.jna;
                    requires static java.desktop;
                    requires static java.sql;
                    requires static jdk.jfr;
                    uses io.meshd.shaded.io.scalecube.cluster.metadata.MetadataCodec;
                    uses io.meshd.shaded.io.scalecube.cluster.transport.api.MessageCodec;
                    uses io.meshd.shaded.org.slf4j.spi.SLF4JServiceProvider;
                    provides io.meshd.shaded.org.slf4j.spi.SLF4JServiceProvider
                        with io.meshd.shaded.org.slf4j.jul.JULServiceProvider;
                  }
                </moduleInfoSource>
              </module>
            </configuration>
          </execution>
        </executions>
      </plugin>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-antrun-plugin</artifactId>
        <executions>
          <execution>
            <id>collect-sources</id>
            <phase>package</phase>
            <goals>
              <goal>run</goal>
            </goals>
            <configuration>
              <target>
                <property name="sources" value="${project.build.directory}/${project.build.finalName}-sources.jar"/>
                <delete file="${sources}" quiet="true"/>
                <zip destfile="${sources}" modificationtime="${project.build.outputTimestamp}">
                  <mappedresources>
                    <sort>
                      <fileset dir="${maven.multiModuleProjectDirectory}" includes="*/src/main/java/**/*.java"/>
                    </sort>
                    <regexpmapper from="/src/main/java/(.*)" to="\1"/>
                  </mappedresources>
                </zip>
                <attachartifact file="${sources}" classifier="sources" type="jar"/>
              </target>
            </configuration>
          </execution>
        </executions>
      </plugin>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-javadoc-plugin</artifactId>
        <executions>
          <execution>
            <goals>
              <goal>jar</goal>
            </goals>
            <configuration>
              <sourcepath>../daemon/src/main/java:../node/src/main/java</sourcepath>
              <sourceFileIncludes>
                <sourceFileInclude>io/meshd/library/*.java</sourceFileInclude>
                <sourceFileInclude>io/meshd/node/embed/*.java</sourceFileInclude>
              </sourceFileIncludes>
              <legacyMode>true</legacyMode>
              <doclint>all,-missing</doclint>
              <failOnWarnings>true</failOnWarnings>
              <detectOfflineLinks>false</detectOfflineLinks>
              <quiet>true</quiet>
            </configuration>
          </execution>
        </executions>
      </plugin>
      <plugin>
        <!-- The examples find the artifacts in a repository of their own, so the user's stays as it is. -->
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-invoker-plugin</artifactId>
        <executions>
          <execution>
            <goals>
              <goal>install</goal>
            </goals>
            <configuration>
              <skipInstallation>${skipITs}</skipInstallation>
              <localRepositoryPath>${examples.repository}</localRepositoryPath>
            </configuration>
          </execution>
        </executions>
      </plugin>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-failsafe-plugin</artifactId>
        <configuration>
          <!-- The programs under test get the jar; the tests themselves need only the laboratory. -->
          <classesDirectory>${project.build.outputDirectory}</classesDirectory>
          <environmentVariables>
            <MESHD_NO_BUILD>1</MESHD_NO_BUILD>
          </environmentVariables>
          <systemPropertyVariables>
            <meshd.launcher>${maven.multiModuleProjectDirectory}/meshd</meshd.launcher>
            <meshd.slack>4</meshd.slack>
            <meshd.maven>${maven.home}/bin/mvn</meshd.maven>
            <meshd.library>${project.build.directory}/${project.build.finalName}.jar</meshd.library>
            <meshd.examples.repository>${examples.repository}</meshd.examples.repository>
          </systemPropertyVariables>
        </configuration>
        <executions>
          <execution>
            <goals>
              <goal>integration-test</goal>
              <goal>verify</goal>
            </goals>
          </execution>
        </executions>
      </plugin>
    </plugins>
  </build>
</project>
