<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 https://maven.apache.org/xsd/maven-4.0.0.xsd">
    <modelVersion>4.0.0</modelVersion>
    <parent>
        <groupId>dev.quorate</groupId>
        <artifactId>quorate</artifactId>
        <version>0.2.0-SNAPSHOT</version>
        <relativePath>../../pom.xml</relativePath>
    </parent>

    <artifactId>quorate-tests</artifactId>
    <name>Quorate: end to end</name>
    <description>Tests against real etcd, S3 and the command line, and checks of the project conventions.</description>

    <properties>
        <tests.order>reversealphabetical</tests.order>
        <!-- google-java-format uses the compiler's own parser. -->
        <formatter.jvm.arguments>
            --add-exports=jdk.compiler/com.sun.tools.javac.api=ALL-UNNAMED
            --add-exports=jdk.compiler/com.sun.tools.javac.code=ALL-UNNAMED
            --add-exports=jdk.compiler/com.sun.tools.javac.file=ALL-UNNAMED
            --add-exports=jdk.compiler/com.sun.tools.javac.main=ALL-UNNAMED
            --add-exports=jdk.compiler/com.sun.tools.javac.parser=ALL-UNNAMED
            --add-exports=jdk.compiler/com.sun.tools.javac.tree=ALL-UNNAMED
            --add-exports=jdk.compiler/com.sun.tools.javac.util=ALL-UNNAMED
        </formatter.jvm.arguments>
    </properties>

    <dependencies>
        <dependency>
            <groupId>dev.quorate</groupId>
            <artifactId>quorate-cli-commands</artifactId>
            <version>${project.version}</version>
            <scope>test</scope>
        </dependency>
        <dependency>
            <groupId>dev.quorate</groupId>
            <artifactId>quorate-certs-base</artifactId>
            <version>${project.version}</version>
            <type>test-jar</type>
            <scope>test</scope>
        </dependency>
        <!-- Formatting is checked by a test, because a plugin would parse with Maven's JDK, which may be older. -->
        <dependency>
            <groupId>com.google.googlejavaformat</groupId>
            <artifactId>google-java-format</artifactId>
            <scope>test</scope>
        </dependency>
        <!-- Checks the architecture rules against the class files. -->
        <dependency>
            <groupId>com.tngtech.archunit</groupId>
            <artifactId>archunit</artifactId>
            <scope>test</scope>
        </dependency>
        <!-- Coverage-guided fuzzing. -->
        <dependency>
            <groupId>com.code-intelligence</groupId>
            <artifactId>jazzer</artifactId>
            <scope>test</scope>
        </dependency>
        <!-- Drives the installed Chromium. It downloads no browser. -->
        <dependency>
            <groupId>com.microsoft.playwright</groupId>
            <artifactId>playwright</artifactId>
            <scope>test</scope>
        </dependency>
        <!-- Checks the API's responses against its OpenAPI document. -->
        <dependency>
            <groupId>com.networknt</groupId>
            <artifactId>json-schema-validator</artifactId>
            <scope>test</scope>
        </dependency>
        <!-- Waits for conditions, with a timeout. -->
        <dependency>
            <groupId>org.awaitility</groupId>
            <artifactId>awaitility</artifactId>
            <scope>test</scope>
        </dependency>
        <!-- Runs etcd in Docker containers. Neither library depends on Netty or gRPC. -->
        <dependency>
            <groupId>io.etcd</groupId>
            <artifactId>jetcd-launcher</artifactId>
            <scope>test</scope>
        </dependency>
        <dependency>
            <groupId>org.testcontainers</groupId>
            <artifactId>testcontainers</artifactId>
            <scope>test</scope>
        </dependency>
        <!-- The simulation's model of etcd, which is compared with real etcd. -->
        <dependency>
            <groupId>dev.quorate</groupId>
            <artifactId>quorate-etcd-manager-core</artifactId>
            <version>${project.version}</version>
            <type>test-jar</type>
            <scope>test</scope>
        </dependency>
        <!-- The backup store contract test, which runs against S3 here. -->
        <dependency>
            <groupId>dev.quorate</groupId>
            <artifactId>quorate-backup-core</artifactId>
            <version>${project.version}</version>
            <type>test-jar</type>
            <scope>test</scope>
        </dependency>
    </dependencies>

    <build>
        <testSourceDirectory>${project.basedir}/java</testSourceDirectory>
        <testResources>
            <testResource>
                <directory>${project.basedir}/resources</directory>
            </testResource>
        </testResources>
        <plugins>
            <plugin>
                <groupId>org.apache.maven.plugins</groupId>
                <artifactId>maven-surefire-plugin</artifactId>
                <configuration>
                    <argLine>${test.jvm.arguments} ${unit.jvm.arguments} ${formatter.jvm.arguments}</argLine>
                    <systemPropertyVariables>
                        <format>${format}</format>
                    </systemPropertyVariables>
                </configuration>
            </plugin>
            <plugin>
                <groupId>org.apache.maven.plugins</groupId>
                <artifactId>maven-failsafe-plugin</artifactId>
                <configuration>
                    <!-- These tests run little code for long, so C2 is limited to a few methods. That saves
                         a quarter of the CPU time. The daemon's Logback is on the class path too, and would log every
                         byte of gRPC and S3 traffic. -->
                    <argLine>
                        ${test.jvm.arguments}
                        -Dslf4j.provider=org.slf4j.simple.SimpleServiceProvider -Dslf4j.internal.verbosity=WARN
                        -XX:+UnlockDiagnosticVMOptions -XX:-DisplayVMOutput
                        -XX:CompilerDirectivesFile=${project.basedir}/hot-methods.json
                    </argLine>
                    <environmentVariables>
                        <!-- Testcontainers would pull an image to clean up. The tests remove their own containers. -->
                        <TESTCONTAINERS_RYUK_DISABLED>true</TESTCONTAINERS_RYUK_DISABLED>
                        <!-- A preparation in the background would outlive its test. -->
                        <QUORATE_STARTUP_CACHE>off</QUORATE_STARTUP_CACHE>
                        <AWS_EC2_METADATA_DISABLED>true</AWS_EC2_METADATA_DISABLED>
                    </environmentVariables>
                </configuration>
            </plugin>
            <plugin>
                <!-- No main code here, so no jar either. -->
                <groupId>org.apache.maven.plugins</groupId>
                <artifactId>maven-jar-plugin</artifactId>
                <executions>
                    <execution>
                        <id>default-jar</id>
                        <phase>none</phase>
                    </execution>
                </executions>
            </plugin>
            <plugin>
                <!--
                    S3Proxy runs as a process of its own, since its libraries do not mix with ours.
                    As a dependency of this plugin it is resolved apart from the project, and the
                    fixture S3Server finds its class path in the file that is written here.
                -->
                <groupId>org.apache.maven.plugins</groupId>
                <artifactId>maven-antrun-plugin</artifactId>
                <dependencies>
                    <dependency>
                        <groupId>org.gaul</groupId>
                        <artifactId>s3proxy</artifactId>
                        <version>${s3proxy.version}</version>
                        <exclusions>
                            <!-- Unused cloud backends. -->
                            <exclusion>
                                <groupId>com.azure</groupId>
                                <artifactId>*</artifactId>
                            </exclusion>
                            <exclusion>
                                <groupId>com.google.cloud</groupId>
                                <artifactId>*</artifactId>
                            </exclusion>
                            <exclusion>
                                <groupId>com.github.openstack4j.core</groupId>
                                <artifactId>*</artifactId>
                            </exclusion>
                            <exclusion>
                                <groupId>com.github.openstack4j.core.connectors</groupId>
                                <artifactId>*</artifactId>
                            </exclusion>
                        </exclusions>
                    </dependency>
                    <!-- S3Proxy does not start with the older version that its dependencies bring in. -->
                    <dependency>
                        <groupId>com.fasterxml.jackson.core</groupId>
                        <artifactId>jackson-annotations</artifactId>
                        <version>2.21</version>
                    </dependency>
                </dependencies>
                <executions>
                    <execution>
                        <id>s3proxy</id>
                        <phase>pre-integration-test</phase>
                        <goals>
                            <goal>run</goal>
                        </goals>
                        <configuration>
                            <skip>${skipITs}</skip>
                            <target>
                                <property name="path" refid="maven.plugin.classpath"/>
                                <echo file="${project.build.directory}/s3proxy.classpath" message="${path}"/>
                                <!-- For the benchmarks, which run without Maven. -->
                                <property name="tests" refid="maven.test.classpath"/>
                                <echo file="${project.build.directory}/test.classpath" message="${tests}"/>
                            </target>
                        </configuration>
                    </execution>
                </executions>
            </plugin>
        </plugins>
    </build>

    <profiles>
        <profile>
            <id>coverage</id>
            <activation>
                <property>
                    <name>env.QUORATE_COVERAGE</name>
                </property>
            </activation>
            <!-- JaCoCo reports only direct dependencies in the compile scope. -->
            <dependencies>
                <dependency>
                    <groupId>dev.quorate</groupId>
                    <artifactId>quorate-certs-base</artifactId>
                    <version>${project.version}</version>
                </dependency>
                <dependency>
                    <groupId>dev.quorate</groupId>
                    <artifactId>quorate-certs-pki</artifactId>
                    <version>${project.version}</version>
                </dependency>
                <dependency>
                    <groupId>dev.quorate</groupId>
                    <artifactId>quorate-etcd-manager-core</artifactId>
                    <version>${project.version}</version>
                </dependency>
                <dependency>
                    <groupId>dev.quorate</groupId>
                    <artifactId>quorate-backup-core</artifactId>
                    <version>${project.version}</version>
                </dependency>
                <dependency>
                    <groupId>dev.quorate</groupId>
                    <artifactId>quorate-restore-core</artifactId>
                    <version>${project.version}</version>
                </dependency>
                <dependency>
                    <groupId>dev.quorate</groupId>
                    <artifactId>quorate-cli-services</artifactId>
                    <version>${project.version}</version>
                </dependency>
                <dependency>
                    <groupId>dev.quorate</groupId>
                    <artifactId>quorate-cli-daemon</artifactId>
                    <version>${project.version}</version>
                </dependency>
                <dependency>
                    <groupId>dev.quorate</groupId>
                    <artifactId>quorate-cli-commands</artifactId>
                    <version>${project.version}</version>
                </dependency>
            </dependencies>
            <build>
                <plugins>
                    <plugin>
                        <groupId>org.jacoco</groupId>
                        <artifactId>jacoco-maven-plugin</artifactId>
                        <executions>
                            <execution>
                                <!-- This phase also runs after a failed integration test. -->
                                <id>report</id>
                                <phase>post-integration-test</phase>
                                <goals>
                                    <goal>report-aggregate</goal>
                                </goals>
                                <configuration>
                                    <outputDirectory>${project.build.directory}/coverage</outputDirectory>
                                    <excludes>
                                        <exclude>**/etcd/proto/**</exclude>
                                        <exclude>**/Jte*Generated*</exclude>
                                    </excludes>
                                </configuration>
                            </execution>
                        </executions>
                    </plugin>
                </plugins>
            </build>
        </profile>
    </profiles>
</project>
