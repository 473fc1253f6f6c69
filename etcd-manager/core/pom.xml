<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 https://maven.apache.org/xsd/maven-4.0.0.xsd">
    <modelVersion>4.0.0</modelVersion>
    <parent>
        <groupId>dev.quorate</groupId>
        <artifactId>quorate</artifactId>
        <version>0.4.0-SNAPSHOT</version>
        <relativePath>../../pom.xml</relativePath>
    </parent>

    <artifactId>quorate-etcd-manager-core</artifactId>
    <name>Quorate: etcd-manager/core</name>
    <description>Cluster lifecycle: specs, observation, planning and reconciliation.</description>

    <dependencies>
        <dependency>
            <groupId>dev.quorate</groupId>
            <artifactId>quorate-certs-base</artifactId>
        </dependency>
        <dependency>
            <groupId>dev.quorate</groupId>
            <artifactId>quorate-certs-pki</artifactId>
        </dependency>

        <!-- Validates age public keys in the spec. -->
        <dependency>
            <groupId>com.exceptionfactory.jagged</groupId>
            <artifactId>jagged-bech32</artifactId>
        </dependency>
        <dependency>
            <groupId>com.fasterxml.jackson.core</groupId>
            <artifactId>jackson-annotations</artifactId>
        </dependency>
        <!-- Limits streams. gRPC needs it anyway. -->
        <dependency>
            <groupId>com.google.guava</groupId>
            <artifactId>guava</artifactId>
        </dependency>
        <dependency>
            <groupId>com.google.protobuf</groupId>
            <artifactId>protobuf-java</artifactId>
        </dependency>
        <!-- Key-value, lease and lock client. -->
        <dependency>
            <groupId>io.etcd</groupId>
            <artifactId>jetcd-core</artifactId>
        </dependency>
        <dependency>
            <groupId>io.etcd</groupId>
            <artifactId>jetcd-grpc</artifactId>
        </dependency>
        <!-- etcd's status, membership, hash, watch and snapshot calls, one channel per endpoint. -->
        <dependency>
            <groupId>io.grpc</groupId>
            <artifactId>grpc-api</artifactId>
        </dependency>
        <dependency>
            <groupId>io.grpc</groupId>
            <artifactId>grpc-netty</artifactId>
        </dependency>
        <dependency>
            <groupId>io.grpc</groupId>
            <artifactId>grpc-protobuf</artifactId>
        </dependency>
        <dependency>
            <groupId>io.grpc</groupId>
            <artifactId>grpc-stub</artifactId>
        </dependency>
        <dependency>
            <groupId>io.netty</groupId>
            <artifactId>netty-codec-http2</artifactId>
        </dependency>
        <dependency>
            <groupId>io.netty</groupId>
            <artifactId>netty-common</artifactId>
        </dependency>
        <dependency>
            <groupId>io.netty</groupId>
            <artifactId>netty-handler</artifactId>
        </dependency>
        <dependency>
            <groupId>io.netty</groupId>
            <artifactId>netty-transport</artifactId>
        </dependency>
        <!-- Reads and writes tar archives. -->
        <dependency>
            <groupId>org.apache.commons</groupId>
            <artifactId>commons-compress</artifactId>
        </dependency>
        <!-- Evaluates cron expressions. -->
        <dependency>
            <groupId>org.quartz-scheduler</groupId>
            <artifactId>quartz</artifactId>
        </dependency>
        <dependency>
            <groupId>org.slf4j</groupId>
            <artifactId>slf4j-api</artifactId>
        </dependency>
        <!-- Parses specs. Its events carry the line and column of every key and value. -->
        <dependency>
            <groupId>org.snakeyaml</groupId>
            <artifactId>snakeyaml-engine</artifactId>
        </dependency>
        <dependency>
            <groupId>tools.jackson.core</groupId>
            <artifactId>jackson-core</artifactId>
        </dependency>
        <dependency>
            <groupId>tools.jackson.core</groupId>
            <artifactId>jackson-databind</artifactId>
        </dependency>

        <!-- jetcd also depends on it, but excludes Gson, with which it reads service configurations. -->
        <dependency>
            <groupId>io.grpc</groupId>
            <artifactId>grpc-core</artifactId>
            <scope>runtime</scope>
        </dependency>

        <dependency>
            <groupId>dev.quorate</groupId>
            <artifactId>quorate-certs-base</artifactId>
            <type>test-jar</type>
            <scope>test</scope>
        </dependency>

        <!-- Checks that the published schema and the spec parser agree. Test scope only: it takes 0.5 s to load. -->
        <dependency>
            <groupId>com.networknt</groupId>
            <artifactId>json-schema-validator</artifactId>
            <scope>test</scope>
        </dependency>
        <dependency>
            <groupId>tools.jackson.dataformat</groupId>
            <artifactId>jackson-dataformat-yaml</artifactId>
            <scope>test</scope>
        </dependency>
    </dependencies>

    <build>
        <plugins>
            <plugin>
                <groupId>io.github.ascopes</groupId>
                <artifactId>protobuf-maven-plugin</artifactId>
                <configuration>
                    <registerAsCompilationRoot>false</registerAsCompilationRoot>
                    <protoc>${protobuf.version}</protoc>
                    <plugins>
                        <plugin kind="binary-maven">
                            <groupId>io.grpc</groupId>
                            <artifactId>protoc-gen-grpc-java</artifactId>
                            <version>${grpc-generator.version}</version>
                            <options>@generated=omit</options>
                        </plugin>
                    </plugins>
                </configuration>
                <executions>
                    <execution>
                        <goals>
                            <goal>generate</goal>
                        </goals>
                    </execution>
                </executions>
            </plugin>
            <plugin>
                <!-- Compiles generated code first and without static checks. -->
                <groupId>org.apache.maven.plugins</groupId>
                <artifactId>maven-compiler-plugin</artifactId>
                <executions>
                    <execution>
                        <id>generated-code</id>
                        <phase>process-sources</phase>
                        <goals>
                            <goal>compile</goal>
                        </goals>
                        <configuration>
                            <compileSourceRoots>
                                <compileSourceRoot>${project.build.directory}/generated-sources/protobuf</compileSourceRoot>
                            </compileSourceRoots>
                            <compilerArgs combine.self="override">
                                <arg>-Xlint:none</arg>
                            </compilerArgs>
                            <annotationProcessorPaths combine.self="override"/>
                            <showWarnings>false</showWarnings>
                        </configuration>
                    </execution>
                </executions>
            </plugin>
            <plugin>
                <!-- Tests that use all processors run alone, after the others. -->
                <groupId>org.apache.maven.plugins</groupId>
                <artifactId>maven-surefire-plugin</artifactId>
                <executions>
                    <execution>
                        <id>default-test</id>
                        <configuration>
                            <excludedGroups>alone</excludedGroups>
                        </configuration>
                    </execution>
                    <execution>
                        <id>alone</id>
                        <goals>
                            <goal>test</goal>
                        </goals>
                        <configuration>
                            <groups>(${tests.unit.tags}) &amp; alone</groups>
                            <forkCount>1</forkCount>
                            <!-- The simulation runs for minutes, so C2 pays off. Compact object headers raise its
                                 throughput by 25%. -->
                            <argLine>${test.jvm.arguments} -XX:TieredStopAtLevel=4 -XX:+UseCompactObjectHeaders</argLine>
                        </configuration>
                    </execution>
                </executions>
            </plugin>
            <plugin>
                <!-- Publishes the etcd model, which the end-to-end tests compare with real etcd. -->
                <groupId>org.apache.maven.plugins</groupId>
                <artifactId>maven-jar-plugin</artifactId>
                <executions>
                    <execution>
                        <goals>
                            <goal>test-jar</goal>
                        </goals>
                        <configuration>
                            <includes>
                                <include>dev/quorate/manager/simulation/**</include>
                                <include>dev/quorate/manager/control/RegisteredCluster*</include>
                                <include>dev/quorate/manager/host/HostContract*</include>
                                <include>dev/quorate/manager/host/local/FakeMember*</include>
                                <include>dev/quorate/manager/spec/local/TestPorts*</include>
                                <include>dev/quorate/manager/etcd/grpc/TestKeys*</include>
                            </includes>
                        </configuration>
                    </execution>
                </executions>
            </plugin>
        </plugins>
    </build>

    <profiles>
        <profile>
            <!-- Shows the generated code to Eclipse and VS Code, which set this property. -->
            <id>eclipse</id>
            <activation>
                <property>
                    <name>m2e.version</name>
                </property>
            </activation>
            <build>
                <plugins>
                    <plugin>
                        <groupId>org.codehaus.mojo</groupId>
                        <artifactId>build-helper-maven-plugin</artifactId>
                        <version>3.9.1</version>
                        <executions>
                            <execution>
                                <goals>
                                    <goal>add-source</goal>
                                </goals>
                                <configuration>
                                    <sources>
                                        <source>${project.build.directory}/generated-sources/protobuf</source>
                                    </sources>
                                </configuration>
                            </execution>
                        </executions>
                    </plugin>
                </plugins>
            </build>
        </profile>
    </profiles>
</project>
